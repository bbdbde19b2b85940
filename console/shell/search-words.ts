// What the search of the documentation knows about the words in a question.

/** People type these in questions, but they say nothing about the subject. */
export const STOP_WORDS: ReadonlySet<string> = new Set(
  `a ability able about am an and any are as at be been being best but by can certain could did do does doesn don feature for from get
  getting had has have help how i if implement in into is it its like me my need of on or our particular please possibility possible practice
  properly question recommended s should so some specific support t that the their them then there this to use using ve via want was way we
  what when where which while why will with would you your`.split(/\s+/),
)

/** What other systems call a thing, and the words that the manual has for it. */
const SYNONYMS: Readonly<Record<string, string>> = {
  'message|msg|event|publication': 'record',
  task: 'job',
  'channel|subject': 'topic',
  'node|server': 'broker',
  'publish|publishing|publisher|enqueue': 'produce',
  'consumer|processor': 'worker',
  'payload|body': 'value',
  'ttl|max.?age|expire|expiration|expiry|time to live': 'retention TTL',
  'dlq|poison': 'dead letter parked',
  sse: 'server-sent EventSource',
  'cors|cross.origin': 'CORS origin',
  'gdpr|forgotten|pii': 'erasing personal data',
  'ssl|https': 'TLS',
  'mtls|mutual tls': 'client certificate',
  'auth|password|credential': 'authentication',
  'acl|restrict\\w*|permission|authorization|rbac|role': 'grant access',
  'oauth2?|oidc|sso': 'identity provider JWT',
  'dedup\\w*|de-dup\\w*|duplicated?|unique|idempotent': 'idempotency duplicate',
  'repeatable|repeating|periodic|periodically|recurring': 'cron recurring',
  'delayed|deferred|future': 'delay schedule',
  'throttle|throttling|limiter|ratelimit|quota': 'rate limit',
  'stalled|visibility timeout|ack.?wait|lock': 'lease',
  'redeliver\\w*|requeue|nak|nack': 'retry attempt',
  'rewind|reprocess|reset': 'seek',
  'fifo|sequential|sequentially|serially': 'order',
  abort: 'cancel',
  'purge|truncate': 'trim delete',
  'remove|clear|clean': 'delete',
  status: 'state',
  'graceful|gracefully|shutdown|sigterm': 'stopping',
  'rpc|return value|response': 'reply result',
  'kv|key.value': 'latest value',
  'wildcard|regex': 'pattern prefix',
  'acknowledge|acknowledge?ment': 'ack',
  'nested|hierarch\\w*': 'wildcard prefix',
  bulk: 'batch',
  'ui|gui|dashboard': 'console',
  'k8s|helm': 'Kubernetes',
  'docker|container': 'Compose image',
  snapshot: 'backup',
  'decommission\\w*|evacuate|scale down': 'drain',
  'tiered|cold storage': 'archive S3',
  'otel|tracing': 'OpenTelemetry trace',
  'health.?check|liveness|readiness': 'health probe',
  'refresh|refreshing': 'renew',
  'parallel|simultaneously': 'concurrency',
}

/** The manual's words for those of the query, separated by spaces. */
export function synonymsIn(query: string): string {
  return Object.entries(SYNONYMS)
    .flatMap(([theirs, ours]) => (new RegExp(`\\b(?:${theirs})s?\\b`, 'i').test(query) ? ours : []))
    .join(' ')
}
