// Reads synod.yaml, and collects its faults with their places.
import { isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, type Document } from 'yaml'
import { unknownNameHint, unknownWordHint } from '../../base/did-you-mean.ts'
import { plural } from '../../base/display/words.ts'
import { messageOf, SynodError } from '../../base/errors.ts'
import { fitsPattern } from '../../base/json-schema/validator.ts'
import { isJsonObject } from '../../base/json.ts'
import { amountText, parseAmount, unitOf } from '../../base/sizes.ts'
import { A_DURATION } from '../../base/time/duration.ts'
import { parseTimestamp, timeText } from '../../base/time/timestamp.ts'
import { GRANT_HINT } from '../../services/access/grants.ts'
import { readNamedFile, variable } from '../client/credentials.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { printable } from '../process/text.ts'
import { VARIABLE, type Declaration, type Section, type Shape } from './schema.ts'

export type EntryPath = readonly (string | number)[]

interface Fault {
  readonly path: EntryPath
  readonly offset: number
  readonly detail: string
  readonly hint: string
}

const TYPE_TEXTS: Section<string> = {
  object: 'fields, each as `name: value`',
  array: 'a list, such as [a, b]',
  string: 'a text',
  boolean: 'true or false',
}
const UNIT_TEXTS = { duration: A_DURATION, size: 'a size such as 10GB or 512MiB' }
const TOPIC_SECTIONS: readonly unknown[] = ['groups', 'webhooks', 'schedules']

/** A name such as 2026.10 stays a text, and a long integer stays exact as a bigint. */
const YAML_OPTIONS = {
  stringKeys: true,
  merge: true,
  intAsBigInt: true,
  reviver: (_: unknown, value: unknown) =>
    typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value,
}

/** The text that `expand` turns back into this one. */
export function escapeVariables(text: string): string {
  return text.replaceAll(VARIABLE, (found) => `$${found}`)
}

export class DeclarationFile {
  readonly name: string
  readonly #lines = new LineCounter()
  readonly #document: Document
  readonly #faults: Fault[] = []

  /** Errors: `usage` if the file cannot be read, or is not YAML. */
  constructor(name: string) {
    this.name = name
    const options = { ...YAML_OPTIONS, lineCounter: this.#lines, prettyErrors: false }
    const text = readNamedFile(name, name)
    this.#document = parseDocument(text, options)
    const hint = 'Check the indentation, and put a text in quotes if it has any of : # { } * @.'
    for (const { pos, message, code } of [...this.#document.errors, ...this.#document.warnings])
      this.#faults.push({
        path: [],
        // The parser sometimes points at the end of the line before.
        offset: pos[0] + Math.max(0, text.slice(pos[0]).search(/\S/)),
        detail: `${message}.`,
        hint: code === 'DUPLICATE_KEY' ? 'Merge the two entries.' : hint,
      })
    this.throwFaults()
  }

  /** The content, with units converted. Until `throwFaults` has passed, only what `entries` returns has the declared types. */
  read(shape: Shape): Declaration {
    let content: unknown
    try {
      content = this.#document.toJS(YAML_OPTIONS)
    } catch (error) {
      this.fault([], `${messageOf(error)}.`, 'Put a text in quotes if it begins with *.')
    }
    return (this.#checked(content ?? null, shape, []) ?? {}) as Declaration
  }

  /** Whether an entry has a fault of its own. Those of a topic's groups, webhooks and schedules do not count for the topic. */
  hasFaultIn(path: EntryPath): boolean {
    return this.#faults.some(
      (fault) =>
        path.every((part, index) => fault.path[index] === part) &&
        !TOPIC_SECTIONS.includes(fault.path[path.length]),
    )
  }

  /** The entries of a section that have no fault of their own. */
  entries<Item>(path: EntryPath, section: Section<Item> | undefined): [string, Item, EntryPath][] {
    return Object.entries(section ?? {}).flatMap(([name, item]): [string, Item, EntryPath][] => {
      const at = [...path, name]
      return this.hasFaultIn(at) ? [] : [[name, item, at]]
    })
  }

  fault(path: EntryPath, detail: string, hint: string): void {
    this.#faults.push({ path, offset: this.#offsetOf(path), detail, hint })
  }

  /** Runs a check of the brokers, and keeps its error as a fault. */
  attempt<Result>(path: EntryPath, check: () => Result): Result | undefined {
    try {
      return check()
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      this.fault(path, error.message, error.hint ?? '')
      return undefined
    }
  }

  /** Replaces each `${NAME}` with that variable, and each `$${NAME}` with `${NAME}`. */
  expand(path: EntryPath, text: string): string {
    return text.replaceAll(VARIABLE, (found, name: string) => {
      if (found.startsWith('$$')) return found.slice(1)
      if (variable(name) === undefined)
        this.fault(path, `The variable ${name} is not set.`, 'Set it in the environment of this command.')
      return variable(name) ?? ''
    })
  }

  /** Such as `synod.yaml:3:5`. For a field that the file lacks, it is the place of its parent. */
  placeOf(path: EntryPath): string {
    return this.#placeAt(this.#offsetOf(path))
  }

  /** Throws one error with all faults, if there are any. */
  throwFaults(): void {
    if (this.#faults.length === 0) return
    const texts = this.#faults
      .toSorted((a, b) => a.offset - b.offset)
      .map(({ offset, detail, hint }) => `${this.#placeAt(offset)}: ${detail}\n  ${hint}`)
      .map(printable)
    const head = `${this.name} has ${plural(texts.length, 'fault')}, so nothing was applied.`
    throw new CommandError(EXIT.usage, [head, ...texts].join('\n\n'))
  }

  #placeAt(offset: number): string {
    const { line, col } = this.#lines.linePos(offset)
    return `${this.name}:${line}:${col}`
  }

  #offsetOf(path: EntryPath): number {
    let [node, offset]: [unknown, number] = [this.#document.contents, 0]
    for (const part of path) {
      const pair = isMap(node)
        ? node.items.find(({ key }) => isScalar(key) && String(key.value) === part)
        : undefined
      node = isSeq(node) ? node.items[Number(part)] : pair?.value
      const start = pair?.key ?? node
      if (isNode(start)) offset = start.range?.[0] ?? offset
    }
    return offset
  }

  /** Where a text is expected, 2026.10 and 007 mean these characters, although YAML reads them as the numbers 2026.1 and 7. */
  #asWritten(value: unknown, { type }: Shape, path: EntryPath): unknown {
    // The value of a rule has no type, but brokers compare it as a text.
    const isText = [type].flat().includes('string') || (path.at(-3) === 'rules' && path[0] === 'issuers')
    if (!isText || (typeof value !== 'number' && typeof value !== 'bigint')) return value
    const node = this.#document.getIn(path, true)
    return isScalar(node) ? node.source : value
  }

  /** Checks a value against its shape, and returns it as the API takes it. Undefined if it is invalid. */
  #checked(given: unknown, shape: Shape, path: EntryPath): unknown {
    const name = path.findLast((part) => typeof part === 'string') ?? 'The file'
    const value = converted(this.#asWritten(given, shape, path), shape, name)
    if (!fits(value, shape)) {
      // The message leaves the value out, because it could be a secret.
      const subject = typeof path.at(-1) === 'number' ? `An item of ${name}` : name
      this.fault(path, `${subject} is invalid.`, expectation(value, shape, name))
      return undefined
    }
    const { items, properties, additionalProperties: rest, propertyNames, required = [] } = shape
    if (Array.isArray(value) && items !== undefined)
      return value.map((item, index) => this.#checked(item, items, [...path, index]))
    if (!isJsonObject(value) || (properties ?? rest) === undefined) return value
    for (const field of required.filter((each) => !Object.hasOwn(value, each)))
      this.fault(path, `${name} has no ${field}.`, `Add it. ${properties?.[field]?.description ?? ''}`)
    const members = Object.entries(value).map(([field, member]) => {
      const own = properties !== undefined && Object.hasOwn(properties, field) ? properties[field] : rest
      const at = [...path, field]
      if (propertyNames !== undefined && !fits(field, propertyNames))
        this.fault(at, `'${field}' is not a valid name.`, propertyNames.description ?? '')
      if (own === false) this.fault(at, `There is no field '${field}' here.`, unknownFieldHint(field, shape))
      return [field, typeof own === 'object' ? this.#checked(member, own, at) : member]
    })
    return Object.fromEntries(members)
  }
}

function converted(value: unknown, { type, format }: Shape, name: string): unknown {
  if (value === null && type === 'object') return {}
  if (typeof value !== 'string') return value
  if ([type].flat().includes('integer') || format === 'double') return parseAmount(name, value) ?? value
  const ms = format === 'date-time' ? parseTimestamp(value) : undefined
  return ms === undefined ? value : timeText(ms)
}

function fits(value: unknown, shape: Shape): boolean {
  const { type, pattern = '', minimum = -Infinity, maximum = Infinity, maxLength = Infinity } = shape
  const kind = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value
  const isKind = (each: string) => each === kind || (each === 'integer' && Number.isInteger(value))
  if ((type !== undefined && ![type].flat().some(isKind)) || shape.enum?.includes(value) === false)
    return false
  if (typeof value === 'number') return value >= minimum && value <= maximum
  if (typeof value !== 'string') return !Array.isArray(value) || value.length <= (shape.maxItems ?? Infinity)
  if (shape.format === 'date-time') return parseTimestamp(value) !== undefined
  return value.length <= maxLength && fitsPattern(pattern, value)
}

function expectation(value: unknown, shape: Shape, name: string): string {
  const { type = [], minimum = 0, maximum = Number.MAX_SAFE_INTEGER, description = '' } = shape
  const [first = '', ...others] = [type].flat()
  const orNull = others.includes('null') ? ', or null' : ''
  if (shape.enum !== undefined) return unknownWordHint(name, String(value), shape.enum.map(String))
  if (shape.format === 'date-time') return 'Use a time with its zone, such as 2030-01-31T12:00:00Z.'
  if (first === 'integer') {
    const unit = unitOf(name)
    if (unit !== undefined && !Number.isInteger(value)) return `Use ${UNIT_TEXTS[unit]}${orNull}.`
    const [least, most] = [amountText(name, minimum), amountText(name, maximum)]
    const range = maximum === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`
    return `Use a ${unit ?? 'whole number'} ${range}${orNull}.`
  }
  if (first === 'array' && Array.isArray(value)) return `Use at most ${shape.maxItems} items.`
  if (others.includes('string')) return description
  if (first !== 'string' || typeof value !== 'string') return `Use ${TYPE_TEXTS[first] ?? first}${orNull}.`
  if (value.length > (shape.maxLength ?? Infinity)) return `Use at most ${shape.maxLength} characters.`
  return name === 'grants' || name === 'within' ? GRANT_HINT : description
}

function unknownFieldHint(field: string, { properties = {} }: Shape): string {
  const [parent] = Object.entries(properties).find(([, each]) => field in (each.properties ?? {})) ?? []
  return parent === undefined ? unknownNameHint(field, Object.keys(properties)) : `Move it below ${parent}.`
}
