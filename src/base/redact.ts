export const HIDDEN = '(hidden)'

/** The values of fields with these names never appear in a log or an audit event. */
export const SECRET_NAMES = [
  'secret',
  'clusterSecret',
  'password',
  'token',
  'ticket',
  'authorization',
  'cookie',
  'key',
]

/**
 * Keys, tokens and tickets. The pattern is looser than the real formats, because a truncated or mistyped
 * credential is still mostly a secret. The id of a key is public, so it stays.
 */
const OWN_CREDENTIALS = /(synod_(?:key_[0-9A-Za-z]{12}_|key_|token_|ticket_))[\w.%-]{16,}/g
/**
 * Matches possible JWTs. The second part is optional so that each match consumes its word, or a crafted path would take quadratic time.
 * JSON escapes are consumed too, because one can end in `e`, and replacing that digit would break the JSON.
 */
const JWT_CANDIDATES = /\\\\|\\u[\da-f]{4}|eyJ[\w-]*(\.eyJ[\w.-]*)?/g

/** Hides credentials that a client has put in the wrong place, such as a path or a name. Valid JSON stays valid. */
export function redact(text: string): string {
  return text
    .replaceAll(OWN_CREDENTIALS, `$1${HIDDEN}`)
    .replaceAll(JWT_CANDIDATES, (word, claims) => (claims === undefined ? word : HIDDEN))
}

/** Like `redact`, for all strings in a JSON value. */
export function redactJson<Value>(value: Value): Value {
  const text = JSON.stringify(value)
  const redacted = redact(text)
  return redacted === text ? value : (JSON.parse(redacted) as Value)
}
