// What each part of the code may import. ARCHITECTURE.md draws the same picture, and plugin.mjs enforces it.

/**
 * The parts of each folder, from the bottom up. A part may import the parts before it. Parts that share a row may not import each
 * other. Whatever a folder holds besides these parts is at its top.
 */
export const ORDER = {
  src: ['base', 'consensus', 'replication', 'services', 'api', 'broker', 'cli'],
  'src/consensus': ['paxos', ['detector', 'trace']],
  'src/replication': [
    ['errors.ts', 'digest.ts', 'paxos-codec.ts'],
    ['storage', 'transport'],
    'replica',
    'hosting',
    'routing',
    'shards',
  ],
  'src/services': ['log', 'access', 'metadata', 'groups', 'webhooks', 'transactions', 'schedules', 'insight'],
  'src/services/log': [
    'port',
    'records',
    ['batches', 'blocks', 'retention'],
    'compaction',
    'archive',
    'replica',
    'scan',
  ],
  'src/services/groups': ['port', 'machine', 'consumed', 'coordinator'],
  'src/api': ['service', ['http', 'kafka']],
  'src/api/kafka': ['wire', 'options.ts', 'handler.ts'],
  'src/cli': [
    'process',
    'client',
    'supervisor',
    'dev',
    ['apply', 'backup', 'doctor', 'kubernetes', 'tls', 'transfer', 'worker'],
    'commands',
  ],
  'src/api/service': [
    ['ports.ts', 'options.ts', 'log-reads.ts'],
    ['resources', 'isolation.ts'],
    'service.ts',
    'caller.ts',
    ['audit.ts', 'schemas'],
    ['gate.ts', 'topics.ts'],
    ['produce', 'read', 'administration.ts', 'operations.ts', 'statistics.ts'],
    ['groups', 'keys', 'transactions'],
  ],
  'src/api/http': [
    ['options.ts', 'problem.ts'],
    'server',
    'records',
    'api',
    ['feeds', 'ingest', 'lines'],
    'ws',
    'docs',
    'routes',
  ],
  'src/api/http/ws': ['socket', 'session'],
  console: [
    'snippets',
    'api',
    'ui',
    'diagram',
    'records',
    'schedules',
    ['overview', 'partition', 'groups', 'brokers', 'access', 'learn'],
    ['topics', 'worker'],
    'shell',
    'docs',
  ],
  'console/records': ['values', 'tail', 'produce'],
}

const inside = (folder, names) => names.split(' ').map((name) => `${folder}/${name}`)
const WIRE = [
  ...inside('src/consensus/paxos', 'entry.ts ballot.ts state.ts messages.ts effects.ts'),
  ...inside('src/replication', 'digest.ts paxos-codec.ts'),
]
const PORTS = [
  ...ORDER['src/services'].map((name) => `src/services/${name}/port`),
  'src/services/access',
  'src/consensus/trace',
]
const SERVED = 'src/api/http/docs/served.ts'
/** The workspace in clients/typescript. It is imported only by this name. */
export const CLIENT = 'synod-client'

/** The console calls brokers only through the public API, but it bundles these pure modules instead of repeating them. */
const IN_BROWSER = [
  // Wording and figures that it shares with the command.
  ...inside('src/base', 'display did-you-mean.ts json.ts codec/json-syntax.ts codec/shell-word.ts'),
  ...inside('src/base', 'collections.ts sizes.ts standby.ts time/duration.ts time/timestamp.ts'),
  // Names, settings, filters and grants, which it checks as a broker would.
  ...inside(
    'src/base',
    'filter errors.ts ids.ts invariant.ts majority.ts settings.ts topic-settings.ts topic.ts',
  ),
  ...inside('src/services/access', 'audit/events.ts grants.ts key-patterns.ts principal.ts requirements.ts'),
  ...inside('src/services/groups/port', 'name.ts settings.ts status.ts'),
  ...inside('src/services', 'metadata/port/webhook.ts schedules/port/name.ts webhooks/port/webhooks.ts'),
  // The lessons run the real protocol.
  'src/consensus',
]

/** These parts see only themselves and what is listed, and those in src also src/base. The longest matching name applies. */
export const ONLY = {
  'src/replication/storage': WIRE,
  'src/replication/transport': [...WIRE, 'src/consensus/detector/heartbeat.ts'],
  'src/services/groups/machine': [
    ...PORTS,
    ...inside('src/replication/replica', 'state-machine.ts row-machine.ts'),
    'src/replication/shards/command-entries.ts',
  ],
  'src/api': PORTS,
  // A backup checks, cuts and stores segments with the code of the brokers.
  'src/cli': [
    ...PORTS,
    ...inside('src/broker', 'broker.ts config recovery/salvage.ts'),
    ...inside('src/services/log', 'records/segments.ts blocks/block.ts blocks/codec-thread.ts'),
    CLIENT,
  ],
  console: [...IN_BROWSER, SERVED, CLIENT],
  // It runs in the build, and shows each error as a broker would send it.
  'console/docs/render': ['console', 'src/base', SERVED, 'src/api/http/problem.ts'],
}

/** The packages that a part must not import. */
export const BANNED_PACKAGES = {
  // They also run in a browser.
  'src/consensus': /./,
  'src/base/display': /./,
  'src/base/filter': /./,
  // It serves every protocol.
  'src/api/service': /^(?:node:https?|hono|@hono|ws|zod)\b/,
}

/** The identifiers that a part must not use, and what to do instead. */
export const BANNED_NAMES = {
  'src/api/http/routes': {
    names: [
      'ports',
      'queues',
      'authorize',
      'authorizeOutflow',
      'permits',
      'may',
      'payPartitions',
      'payScan',
      'spend',
    ],
    advice: 'Rights and charges belong in src/api/service. Call a function there, or use `direct`',
  },
}
