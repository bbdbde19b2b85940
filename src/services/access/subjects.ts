// The end users of an API key: the subjects of its tokens.
import { sh } from '../../base/codec/shell-word.ts'
import { SynodError } from '../../base/errors.ts'
import type { Key } from './keys.ts'
import type { Principal, SubjectLimits } from './principal.ts'

/** The part of its API key's limit that a subject gets if its token does not name that limit. */
const DEFAULT_SHARE = 1 / 4
const NAMES = ['requestsPerSecond', 'produceBytesPerSecond', 'readBytesPerSecond', 'streams'] as const

/** The limits of a subject whose token names `named`. Throws 'unauthenticated' if the API key blocks the subject. */
export function subjectShare(
  key: Key,
  subject: string,
  named: SubjectLimits = {},
): Pick<Principal, 'limits' | 'share'> {
  if (key.blocked?.includes(subject) === true)
    throw new SynodError('unauthenticated', `An administrator has blocked '${subject}'.`, {
      hint: sh`See \`blocked\` in: synod api-key show ${key.id}`,
    })
  const limits = { ...key.limits }
  for (const name of NAMES) {
    const whole = key.limits[name] ?? Infinity
    const limit = Math.min(whole, named[name] ?? Math.ceil(whole * DEFAULT_SHARE))
    if (limit < Infinity) limits[name] = limit
  }
  return { limits, share: { id: `api-key:${key.id}/${subject}`, keyLimits: key.limits } }
}
