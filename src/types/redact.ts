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
 * Keys, tokens, tickets and JWTs. The patterns are looser than the real formats, because a truncated or mistyped
 * credential is still mostly a secret. The id of a key is public, so it stays.
 */
const CREDENTIALS =
  /(synod_(?:key_[0-9A-Za-z]{12}_|key_|token_|ticket_))[\w.%-]{16,}|\beyJ[\w-]{8,}\.[\w.-]{16,}/g

/** Hides credentials that a client has put in the wrong place, such as a path or a name. Valid JSON stays valid. */
export function redact(text: string): string {
  return text.includes('synod_') || text.includes('eyJ') ? text.replaceAll(CREDENTIALS, `$1${HIDDEN}`) : text
}

/** Like `redact`, for all strings in a JSON value. */
export function redactJson<Value>(value: Value): Value {
  const text = JSON.stringify(value)
  const redacted = redact(text)
  return redacted === text ? value : (JSON.parse(redacted) as Value)
}
