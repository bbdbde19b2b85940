// The valid option names, checked at run time. In plain JavaScript, a misspelled condition or selection would go unnoticed.

const CALL = ['timeoutMs', 'maxTries', 'tryMs', 'shouldRetry', 'signal'] as const
const READ = ['readAfter', ...CALL] as const
const WRITE = ['idempotencyKey', 'acks', ...CALL] as const
const PRODUCE = ['from', 'expectedOffset', ...WRITE] as const
const SELECTION = ['key', 'keyPrefix', 'filter'] as const
const VALIDATION = ['schema', 'onInvalid'] as const
const FEED = [
  ...SELECTION,
  ...VALIDATION,
  'from',
  'until',
  'cursor',
  'partition',
  'credit',
  'silenceMs',
  'onOpen',
  'signal',
  'fetch',
  'WebSocket',
] as const

export const OPTIONS = {
  call: CALL,
  produce: ['schema', ...PRODUCE],
  produceBytes: ['key', 'partition', 'priority', 'contentType', 'headers', ...PRODUCE],
  transact: ['done', 'idempotencyKey', ...CALL],
  ingest: ['loadId', ...CALL],
  readBytes: READ,
  readPage: [...SELECTION, ...VALIDATION, 'order', 'from', 'until', 'cursor', 'limit', 'waitMs', ...READ],
  stream: [...SELECTION, 'from', 'until', 'partition', ...READ],
  subscribe: FEED,
  subscribeAlone: [
    'urls',
    'topic',
    'apiKey',
    'token',
    'caFile',
    'certFile',
    'keyFile',
    'tls',
    'onWarning',
    'bigints',
    ...FEED,
  ],
  subscribeBatches: ['limit', 'waitMs', ...FEED],
  get: ['consistency', ...READ],
  put: ['ifMatch', 'ifAbsent', 'contentType', 'headers', ...WRITE],
  delete: ['ifMatch', ...WRITE],
  list: ['keyPrefix', 'consistency', ...READ],
  writer: ['timeoutMs'],
  write: ['value', 'text', 'base64', 'contentType', 'headers'],
  putSchedule: ['idempotencyKey', ...CALL],
  timing: ['delayMs', 'at', 'cron', 'timeZone'],
  table: ['keyPrefix', 'onChange', 'signal'],
} as const

/** Returns the options. Throws TypeError if one of them is not known. */
export function checked<Options extends object>(
  options: Options,
  known: readonly string[],
  advice = '',
): Options {
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown === undefined) return options
  const more =
    unknown === 'expectedKeyOffset' ? 'expectedKeyOffset is a field of a record in `produce`.' : advice
  throw new TypeError(`Unknown option '${unknown}'. The options are: ${known.join(', ')}. ${more}`.trim())
}
