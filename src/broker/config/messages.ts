import type { z } from 'zod'
import { groupBy } from '../../base/collections.ts'
import { suggestName } from '../../base/did-you-mean.ts'
import { namesAt, valueAt } from './schema.ts'

type Issue = z.core.$ZodIssue

/** Keeps the first issue per setting. After a type error, further issues about bounds would be misleading. */
export function firstOfEach(issues: readonly Issue[]): Issue[] {
  return [...groupBy(issues, ({ path }) => path.join('.')).values()].map(([first]) => first!)
}

/** Describes an issue, with one sentence per unknown name. Never includes the value of a secret. */
export function describeIssue(issue: Issue, settings: unknown): string[] {
  const path = issue.path.join('.')
  if (issue.code === 'unrecognized_keys') {
    const known = namesAt(path)
    return issue.keys.map(
      (name) =>
        `The setting ${path === '' ? name : `${path}.${name}`} is not known${didYouMean(name, known)}.`,
    )
  }
  const value = valueAt(settings, path)
  if (value === undefined) return [`The setting ${path} is missing.`]
  const isSecret = path.toLowerCase().includes('secret')
  const start = isSecret ? `The setting ${path}` : `The setting ${path} is ${JSON.stringify(value)} but`
  return [`${start} must be ${expectation(issue)}.`]
}

/**
 * Returns a warning if an unknown SYNOD_ variable looks like a misspelled setting. Applications define their own SYNOD_
 * variables, so the broker does not reject unknown ones.
 */
export function warningsOfVariable(name: string, variables: readonly string[]): string[] {
  // Compare the names without `SYNOD_`, because that common prefix would make all short names look alike.
  const [given = '', ...known] = [name, ...variables].map((each) => each.replace(/^SYNOD_/, ''))
  const meant =
    suggestName(given, known) ?? known.find((each) => each === given.replace(/_(DIR|PATH)$/, '_FOLDER'))
  if (meant === undefined) return []
  return [
    `The environment variable ${name} is not a setting, so it is ignored (did you mean SYNOD_${meant}?).`,
  ]
}

/** ` (did you mean x?)` if a known name is similar, otherwise ''. */
function didYouMean(name: string, known: readonly string[]): string {
  const suggestion = suggestName(name, known)
  return suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`
}

function expectation(issue: Issue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.expected === 'int' ? 'a whole number' : `of type ${issue.expected}`
    case 'too_small':
      return issue.origin === 'string' ? 'non-empty' : `at least ${issue.minimum}`
    case 'too_big':
      return issue.origin === 'array' ? `a list of at most ${issue.maximum}` : `at most ${issue.maximum}`
    case 'invalid_value':
      return `one of ${issue.values.join(', ')}`
    case 'invalid_format':
      return issue.format === 'guid' ? 'an id as `synod cluster` shows it' : `a valid ${issue.format}`
    case 'invalid_union':
      return issue.message
    default:
      return `different: ${issue.message}`
  }
}
