/** What an error code means, in any protocol. */
interface ErrorKind {
  readonly title: string
  /** When the error occurs. The page /problems/{code} shows it. */
  readonly cause: string
  /** What to try next. A SynodError needs a hint of its own only if it can be more specific. */
  readonly hint: string
  /** Whether retrying the same request is safe and may succeed. */
  readonly retryable: boolean
  /** Whether the request may have changed something although it failed. */
  readonly sideEffects: 'none' | 'possible'
}

type Texts = Pick<ErrorKind, 'title' | 'cause' | 'hint'>

export const permanent = (texts: Texts): ErrorKind => ({ ...texts, retryable: false, sideEffects: 'none' })
export const temporary = (texts: Texts): ErrorKind => ({ ...texts, retryable: true, sideEffects: 'none' })
export const uncertain = (texts: Texts): ErrorKind => ({
  ...texts,
  retryable: false,
  sideEffects: 'possible',
})

/** The errors of a request that is malformed or not allowed, whatever it asks for. error-codes.ts has all others. */
export const REQUEST_ERRORS = {
  'malformed-request': permanent({
    title: 'The request is not valid HTTP',
    cause: 'The request is not valid HTTP/1.1, or its path is not percent-encoded UTF-8.',
    hint: 'Send the same request with `curl -v`, and compare it with what your client sends.',
  }),
  'malformed-json': permanent({
    title: 'The body is not valid JSON',
    cause: 'The body is not JSON, is not UTF-8, or has a value nested more than 32 levels deep.',
    hint: 'Send the body with `curl --data-binary @file`: `curl -d` removes line breaks, and shells remove quotes.',
  }),
  'unknown-field': permanent({
    title: 'The body has an unknown field',
    cause:
      'The body has a field that the endpoint does not know. Ignoring it would hide a misspelled option.',
    hint: 'Correct or remove the fields that `errors` lists.',
  }),
  'invalid-field': permanent({
    title: 'A field has an invalid value',
    cause: 'A field of the body has the wrong type or is out of range.',
    hint: 'Correct the fields that `errors` lists.',
  }),
  'unknown-parameter': permanent({
    title: 'The query has an unknown parameter',
    cause: 'The query has a parameter that the endpoint does not know.',
    hint: 'Correct or remove the parameter. See /docs/api for the valid names.',
  }),
  'invalid-parameter': permanent({
    title: 'A parameter has an invalid value',
    cause: 'A query parameter, path parameter or header has an invalid value.',
    hint: 'Correct the value. See /docs/api for the valid values.',
  }),
  'invalid-offset': permanent({
    title: 'The position is not valid',
    cause:
      'The value of `from`, `until` or `at` is not a position. A guess could silently skip or repeat records.',
    hint: 'Use an offset (single partition only), 0@17,1@12, earliest, latest, -10, a time, an age such as 2h, or cursor:….',
  }),
  'invalid-cursor': permanent({
    title: 'The cursor is not valid',
    cause: 'The cursor or page token is corrupt or truncated, or does not cover a requested partition.',
    hint: 'Send the cursor or page token unchanged, or start again from the beginning.',
  }),
  'invalid-copy': permanent({
    title: 'The copy is not valid',
    cause: 'The body is not a series of consecutive segments, or one of them is damaged. Nothing was stored.',
    hint: 'Send whole segments, unchanged and in order. To check a backup, run synod backup verify.',
  }),
  unauthenticated: permanent({
    title: 'The credentials are missing or not valid',
    cause:
      'The request has no credentials, or they are mistyped, revoked or from another cluster. A cluster asks for ' +
      'credentials once it has an API key, or if other machines can reach it.',
    hint: 'Send an API key or a token as `Authorization: Bearer …`. The synod command reads it from SYNOD_API_KEY.',
  }),
  'token-expired': permanent({
    title: 'The token has expired',
    cause: 'The token was valid, but its time is over.',
    hint: 'Get a new token, then send the request again.',
  }),
  forbidden: permanent({
    title: 'The caller lacks a grant',
    cause:
      'The credentials are valid, but lack the grants in `scope`. The response is the same whether or not the ' +
      'topic exists.',
    hint: 'GET /v1/whoami shows your grants. An administrator can add those in `scope` with `synod api-key set`.',
  }),
  'origin-not-allowed': permanent({
    title: 'This origin is not allowed',
    cause:
      'The request came from a web page whose origin is not allowed. Or a page tried to load it as a script, a ' +
      'style or a frame. Or it has an unknown Host header, as in a DNS rebinding attack, and came from a browser or ' +
      'over the loopback interface (for example from a local proxy).',
    hint:
      'Add the origin to allowedOrigins, or set publicUrl to the broker’s own name. Clients other than browsers ' +
      'can omit the Origin header.',
  }),
}
