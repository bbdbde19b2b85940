import { z } from 'zod'
import { DEFAULT_KAFKA_OPTIONS } from '../../api/kafka/options.ts'
import { PROCESSES_MAX } from '../../base/ids.ts'
import { parseAmount } from '../../base/sizes.ts'
import { PARTITIONS_PER_TOPIC_MAX, REPLICATION_FACTOR_MAX } from '../../base/topic.ts'
import { DEFAULT_MEMORY } from './memory.ts'

/** One setting, with its names in a file, on the command line and in the environment. */
export interface ConfigField {
  readonly path: string
  readonly flag: string
  readonly variable: string
  readonly doc: string
  readonly isBoolean: boolean
  readonly defaultText: string | undefined
}

/** The seeds vote in the controller's group, and a group has at most seven voters. */
const SEEDS_MAX = 7

const port = z.int().min(0).max(65_535)
const host = z.string().min(1)
const file = z.string().min(1).optional()
const CENTURY_MS = 36_500 * 86_400_000
/** Kafka's tools read these times as 32-bit integers. */
const kafkaTimeMs = z
  .int()
  .min(1_000)
  .max(2 ** 31 - 1)

export const SCHEMA = z.strictObject({
  brokerId: z
    .int()
    .min(1)
    .max(65_535)
    .describe('Unique id of this broker, 1 to 65535. It must never change.'),
  dataFolder: z
    .string()
    .min(1)
    .default('./data')
    .describe('Folder for the journal and the index. Each broker needs its own.'),
  processes: z
    .union([z.literal('auto'), z.int().min(1).max(PROCESSES_MAX)], `auto, or 1 to ${PROCESSES_MAX}`)
    .default(1)
    .describe('How many brokers share this machine, its public port and its memory: 1 to 16, or auto.'),
  public: z
    .strictObject({
      host: host.default('127.0.0.1').describe('Address to listen on for clients.'),
      port: port.default(8080).describe('Port for clients. 0 picks a free port.'),
      tls: z
        .strictObject({
          certFile: file.describe(
            'Certificate chain (PEM) for clients. It turns HTTPS on. Reloaded when it changes.',
          ),
          keyFile: file.describe('Private key (PEM) of that certificate.'),
          clientCaFile: file.describe(
            'CAs (PEM) of client certificates. Clients may then present one, but need not.',
          ),
        })
        .prefault({}),
    })
    .prefault({}),
  internal: z
    .strictObject({
      host: host.default('127.0.0.1').describe('Address to listen on for other brokers.'),
      port: port.default(9080).describe('Port for other brokers. 0 picks a free port.'),
      encryption: z
        .enum(['off', 'allow', 'prefer', 'require'])
        .optional()
        .describe(
          'TLS between brokers with the cluster secret, in place of certificates: off, allow, prefer or require. Default: require, but off on loopback.',
        ),
      tls: z
        .strictObject({
          certFile: file.describe(
            'Certificate chain (PEM) for other brokers. Default: they encrypt with the cluster secret.',
          ),
          keyFile: file.describe('Private key (PEM) of that certificate.'),
          caFile: file.describe("CAs (PEM) of the other brokers' certificates. Default: the public CAs."),
          clientCaFile: file.describe(
            'If set, a broker that connects must present a certificate of these CAs (PEM).',
          ),
          mode: z
            .enum(['allow', 'prefer', 'require'])
            .default('require')
            .describe(
              'To move a running cluster to certificates, restart all brokers with allow, then prefer, then require.',
            ),
        })
        .prefault({}),
    })
    .prefault({}),
  management: z
    .strictObject({
      host: host.default('127.0.0.1').describe('Address to listen on for probes and /metrics.'),
      port: port
        .optional()
        .describe('Port for probes and /metrics, in plain HTTP and without an API key. Default: none.'),
    })
    .prefault({}),
  kafka: z
    .strictObject({
      port: port
        .optional()
        .describe('Port for Kafka clients, with the host and the TLS of `public`. Default: none.'),
      advertised: z
        .string()
        .optional()
        .describe(
          'The host:port at which Kafka clients reach this broker. Default: the host of publicUrl, and kafka.port.',
        ),
      onlyAddress: z
        .boolean()
        .default(false)
        .describe('Name no other broker to Kafka clients, so that one port is enough behind a tunnel.'),
      second: z
        .strictObject({
          port: port
            .optional()
            .describe('A second port for Kafka clients, for those in another network. Default: none.'),
          host: host.optional().describe('Address on which that port listens. Default: public.host.'),
          advertised: z
            .string()
            .optional()
            .describe(
              'The host:port at which those clients reach this broker. Default: the host of publicUrl, and that port.',
            ),
          onlyAddress: z.boolean().default(false).describe('Like kafka.onlyAddress, for that port.'),
          plaintext: z
            .boolean()
            .default(false)
            .describe('Serve that port without TLS, even if `public` has it.'),
          tls: z
            .strictObject({
              certFile: file.describe(
                'Certificate chain (PEM) for that port. Default: the files of public.tls.',
              ),
              keyFile: file.describe('Private key (PEM) of that certificate.'),
              clientCaFile: file.describe('CAs (PEM) of client certificates on that port.'),
            })
            .prefault({}),
        })
        .prefault({}),
      partitions: z
        .int()
        .min(1)
        .max(PARTITIONS_PER_TOPIC_MAX)
        .default(1)
        .describe('Partitions of a topic that a Kafka client creates without naming a number.'),
      replicationFactor: z
        .int()
        .min(1)
        .max(REPLICATION_FACTOR_MAX)
        .optional()
        .describe('Replicas of such a topic. Default: 3, or one on each broker of a smaller cluster.'),
      topicDefaults: z
        .string()
        .max(1_024)
        .default('')
        .describe(
          "Default settings of such a topic, in Kafka's names, such as 'retention.ms=604800000 min.insync.replicas=2'.",
        ),
      maxTransactionTimeoutMs: kafkaTimeMs
        .default(DEFAULT_KAFKA_OPTIONS.maxTransactionTimeoutMs)
        .describe('The longest transaction.timeout.ms that a producer may ask for.'),
      transactionalIdExpiryMs: kafkaTimeMs
        .default(DEFAULT_KAFKA_OPTIONS.transactionalIdExpiryMs)
        .describe('A transactional id is forgotten after it has been idle for this long.'),
      producerIdExpiryMs: kafkaTimeMs
        .default(DEFAULT_KAFKA_OPTIONS.producerIdExpiryMs)
        .describe("A partition forgets an idempotent producer this long after the producer's last batch."),
      offsetsExpiryMs: z
        .int()
        .min(1_000)
        .max(CENTURY_MS)
        .default(DEFAULT_KAFKA_OPTIONS.offsetsExpiryMs)
        .describe('A Kafka group loses its offsets after this long without members and commits.'),
    })
    .prefault({}),
  publicUrl: z
    .url({ protocol: /^https?$/ })
    .optional()
    .describe('URL at which clients reach this broker, if it differs from the listen address.'),
  seeds: z
    .array(z.string())
    .max(SEEDS_MAX)
    .default([])
    .describe("The initial brokers, at most 7, such as '1=10.0.0.1:9080'. Empty for a single broker."),
  clusterId: z
    .guid()
    .toLowerCase()
    .optional()
    .describe('Id of the existing cluster. The broker then never forms a new cluster, and joins no other.'),
  clusterSecret: z
    .string()
    .optional()
    .describe('Secret shared by all brokers, at least 64 hex digits. Not available as a flag.'),
  clusterSecretFile: z
    .string()
    .optional()
    .describe(
      'File (mode 0600) with the cluster secret, or with up to three during a rotation. Reloaded when it changes.',
    ),
  failureDomain: z
    .string()
    .default('')
    .describe(
      'Machine, rack or zone of this broker. Replicas are spread across domains. Default: one per broker.',
    ),
  autoCreateTopics: z.boolean().default(false).describe('Whether producing to an unknown topic creates it.'),
  autoCreateGroups: z.boolean().default(true).describe('Whether consuming with an unknown group creates it.'),
  fastPath: z
    .boolean()
    .default(true)
    .describe("Whether simple produce requests bypass Node's HTTP server. Responses are the same."),
  groupShards: z
    .int()
    .min(1)
    .max(256)
    .default(16)
    .describe('How many shards store the consumer groups. Read once, when the first group is created.'),
  console: z
    .enum(['on', 'read-only', 'off'])
    .default('on')
    .describe(
      "Whether the broker serves /console/. With 'read-only', it rejects changes from the cluster's pages.",
    ),
  allowedOrigins: z
    .array(z.string())
    .max(100)
    .default([])
    .describe("Browser origins that may call the API. 'loopback' allows localhost on any port."),
  anyOriginTopics: z
    .array(z.string())
    .max(100)
    .default([])
    .describe('Topics that every web page may write and read, including pages opened from a file.'),
  trustedProxies: z
    .array(z.string())
    .max(100)
    .default([])
    .describe('Proxies whose X-Forwarded-For names the client, such as 10.0.0.5 or 10.1.0.0/16.'),
  archive: z
    .strictObject({
      target: z
        .string()
        .min(1)
        .optional()
        .describe(
          'Where topics with `archive` keep old records: s3://bucket/prefix, or a folder that all brokers share.',
        ),
      graceMs: z
        .int()
        .min(1_000)
        .max(86_400_000)
        .default(900_000)
        .describe(
          'How long a replaced or expired file stays, so that running queries can finish. Erasures wait at most a minute.',
        ),
      requestsPerSecond: z
        .int()
        .min(1)
        .max(100_000)
        .default(10)
        .describe(
          'The requests to the store that one API key or issuer may cause at this broker, for each kind of work. Downloads get 20 times as many.',
        ),
    })
    .prefault({}),
  webhooks: z
    .strictObject({
      allow: z
        .array(z.string())
        .max(100)
        .default([])
        .describe(
          "Internal addresses that webhooks may call, also without HTTPS, such as 10.1.0.0/16 or 'loopback'.",
        ),
    })
    .prefault({}),
  produceTimeoutMs: z
    .int()
    .min(100)
    .max(60_000)
    .default(5_000)
    .describe('A produce request that is undecided after this time fails with outcome-unknown.'),
  heartbeatMs: z.int().min(10).max(10_000).default(100).describe('Interval between heartbeats to each peer.'),
  suspectMs: z
    .int()
    .min(30)
    .max(60_000)
    .default(1_000)
    .describe('A peer that is silent for this long is suspected to be down.'),
  scrubIntervalMs: z
    .int()
    .min(0)
    .max(20 * 86_400_000)
    .default(86_400_000)
    .describe('Interval between disk scans for corrupt entries. 0 disables them.'),
  leaderBalance: z
    .enum(['on', 'off'])
    .default('on')
    .describe(
      'Whether the controller moves leadership back to the preferred leaders, and gathers light topics.',
    ),
  replaceAfterMs: z
    .int()
    .min(5_000)
    .max(2_592_000_000)
    .optional()
    .describe('Rebuild the replicas of a broker elsewhere after it is down for this long. Default: never.'),
  upgrade: z
    .strictObject({
      hold: z
        .boolean()
        .default(false)
        .describe('Never raise the feature level automatically, so that a downgrade stays possible.'),
      delayMs: z
        .int()
        .min(0)
        .default(600_000)
        .describe('Raise the feature level after all brokers have supported a higher one for this long.'),
    })
    .prefault({}),
  memory: z
    .string()
    .default(DEFAULT_MEMORY)
    .describe(
      'Memory budget, at least 128MiB. It sizes caches, queues and buffers. In a container, at most 80 % of the limit.',
    ),
  logLevel: z
    .enum(['debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('Lowest level to log: debug, info, warn or error.'),
  insecure: z
    .boolean()
    .default(false)
    .describe(
      'Let other machines use this broker without credentials, as long as the cluster has no API key.',
    ),
  insecurePlaintext: z
    .boolean()
    .default(false)
    .describe('Allow plain HTTP on a non-loopback public address. With public.tls, the port serves both.'),
  insecureInternal: z
    .boolean()
    .default(false)
    .describe('Allow a non-loopback internal address without a cluster secret, and so without encryption.'),
})

/** Settings that are valid individually but not yet checked against each other. */
export type ValidSettings = z.infer<typeof SCHEMA>

/** Every setting, in the order of the documentation. */
export function configFields(): readonly ConfigField[] {
  return [...SETTINGS].map(([path, schema]) => ({
    path,
    flag: `--${path.replaceAll('.', '-').replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    variable: `SYNOD_${path
      .replaceAll('.', '_')
      .replaceAll(/[A-Z]/g, (letter) => `_${letter}`)
      .toUpperCase()}`,
    doc: schema.description ?? '',
    isBoolean: core(schema) instanceof z.ZodBoolean,
    defaultText: defaultText(schema),
  }))
}

/** The accepted spellings of a boolean. 'on' and 'off' are included, because other settings use them and people try them here too. */
const BOOLEANS = new Map(Object.entries({ true: true, on: true, false: false, off: false }))

/** Converts a variable or flag to the type of its setting. Validation happens later. */
export function valueOfText(path: string, text: string): unknown {
  const schema = SETTINGS.get(path)
  const inner = schema === undefined ? undefined : core(schema)
  if (inner instanceof z.ZodBoolean) return BOOLEANS.get(text) ?? text
  if (inner instanceof z.ZodNumber || inner instanceof z.ZodUnion) return parseAmount(path, text) ?? text
  if (inner instanceof z.ZodArray)
    return text
      .split(',')
      .map((part) => part.trim())
      .filter((part) => part !== '')
  return text
}

/** The setting names directly below `path`, which is '' for the top level. */
export function namesAt(path: string): readonly string[] {
  const start = path === '' ? 0 : path.length + 1
  const below = [...SETTINGS.keys()].filter((each) => path === '' || each.startsWith(`${path}.`))
  return [...new Set(below.map((each) => each.slice(start).split('.')[0] ?? ''))]
}

/** The value at a dotted path such as 'public.port'. */
export function valueAt(settings: unknown, path: string): unknown {
  let value = settings
  for (const name of path.split('.')) {
    if (typeof value !== 'object' || value === null) return undefined
    value = (value as Record<string, unknown>)[name]
  }
  return value
}

const SETTINGS: ReadonlyMap<string, z.ZodType> = new Map(leaves(SCHEMA, ''))

function* leaves(object: z.ZodObject, prefix: string): Generator<[path: string, schema: z.ZodType]> {
  for (const [name, schema] of Object.entries(object.shape as Record<string, z.ZodType>)) {
    const inner = core(schema)
    if (inner instanceof z.ZodObject) yield* leaves(inner, `${prefix}${name}.`)
    else yield [`${prefix}${name}`, schema]
  }
}

function defaultText(schema: z.ZodType): string | undefined {
  const result = schema.safeParse(undefined)
  if (!result.success || result.data === undefined) return undefined
  const text = String(result.data as string | number | boolean | readonly string[])
  return text === '' ? undefined : text
}

/** Unwraps defaults and optionals. */
function core(schema: z.ZodType): z.ZodType {
  let inner: unknown = schema
  while (inner instanceof z.ZodDefault || inner instanceof z.ZodPrefault || inner instanceof z.ZodOptional) {
    inner = inner.unwrap()
  }
  return inner as z.ZodType
}
