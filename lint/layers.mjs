const SHARES = ['pool', 'fair-queue', 'fair-scheduler', 'work-queue'].map((name) => `limits/${name}.ts`)
const BASE = ['types', 'errors.ts', 'time', 'codec/bytes.ts', ...SHARES]
const PAXOS_TYPES = ['entry', 'ballot', 'state', 'messages', 'effects'].map((name) => `paxos/${name}.ts`)

// Each step of the gateway may import the steps before it.
const GATEWAY_BASE = [
  ...BASE,
  'access',
  'audit/events.ts',
  'limits',
  'observability',
  'listener',
  'statistics/port.ts',
  'gateway/ports.ts',
  'gateway/options.ts',
  'gateway/problem.ts',
]
const GATEWAY_RECORDS = [...GATEWAY_BASE, 'gateway/server', 'gateway/records']
const GATEWAY_SHARED = [
  ...GATEWAY_RECORDS,
  'gateway/follow',
  'gateway/api',
  'gateway/feeds',
  'gateway/gate.ts',
]
const GATEWAY_ENDPOINTS = [
  'gateway/produce',
  'gateway/read',
  'gateway/admin',
  'gateway/groups',
  'gateway/access',
  'gateway/ws',
  'gateway/console',
]
const HOST = [...BASE, 'observability', 'paxos', 'trace', 'storage', 'partition/errors.ts']

/**
 * What each part of `src` may import besides itself. Keys and values are folders or files below `src`.
 * The longest key that contains a file is the file's layer.
 */
export const LAYERS = {
  types: [],
  'errors.ts': ['types'],
  'version.ts': [],
  'partitioner.ts': ['types'],
  time: [],
  snippets: [],
  observability: ['types'],
  config: BASE,
  'config.ts': [...BASE, 'config'],

  access: BASE,
  jwt: [...BASE, 'access', 'observability', 'listener/trust-anchors.ts'],
  limits: [...BASE, 'access'],
  ...Object.fromEntries(SHARES.map((file) => [file, ['types', 'errors.ts', 'time', ...SHARES]])),
  audit: [...BASE, 'observability'],

  paxos: ['types'],
  detector: ['types', 'paxos/link-view.ts', 'paxos/may-vote.ts'],
  trace: ['types', ...PAXOS_TYPES],

  codec: ['types', ...PAXOS_TYPES],
  listener: BASE,
  storage: [...BASE, 'codec', ...PAXOS_TYPES],
  transport: [...BASE, 'codec', ...PAXOS_TYPES, 'detector/heartbeat.ts', 'listener'],

  partition: [...BASE, 'observability', 'paxos', 'detector', 'trace', 'storage', 'transport'],
  // These three serve every kind of group, so they know nothing about records.
  'partition/replica': HOST,
  'partition/hosting': [...HOST, 'detector', 'partition/replica'],
  'partition/routing': [...HOST, 'transport', 'partition/hosting'],
  'partition/records': [...HOST, 'partition/replica'],
  controller: [...BASE, 'observability', 'access', 'jwt', 'partition'],
  statistics: [...BASE, 'observability', 'storage/log-store.ts', 'partition'],
  'cluster-events': [...BASE, 'partition', 'controller'],

  'consumer-groups/machine': [
    'types',
    'errors.ts',
    'codec/bytes.ts',
    'partition/replica/state-machine.ts',
    'partition/replica/deadline-heap.ts',
  ],
  'consumer-groups/consumed': [...BASE, 'partition', 'consumer-groups/machine/commands.ts'],
  'consumer-groups/coordinator': [
    ...BASE,
    'observability',
    'partition',
    'consumer-groups/machine',
    'consumer-groups/consumed',
    'partitioner.ts',
  ],
  'consumer-groups': [...BASE, 'access', 'observability', 'partition', 'controller'],

  'gateway/ports.ts': [...BASE, 'access', 'trace/event.ts', 'audit/events.ts', 'statistics/port.ts'],
  'gateway/options.ts': ['listener', 'observability'],
  'gateway/problem.ts': BASE,
  'gateway/server': GATEWAY_BASE,
  'gateway/records': [...GATEWAY_BASE, 'partitioner.ts', 'gateway/server'],
  'gateway/follow': GATEWAY_RECORDS,
  'gateway/api': GATEWAY_RECORDS,
  'gateway/feeds': [...GATEWAY_SHARED, 'trace/event.ts', 'trace/packed.ts'],
  'gateway/gate.ts': [...GATEWAY_RECORDS, 'gateway/follow'],
  ...Object.fromEntries(GATEWAY_ENDPOINTS.map((folder) => [folder, GATEWAY_SHARED])),
  'gateway/docs': [...GATEWAY_SHARED, ...GATEWAY_ENDPOINTS, 'snippets', 'version.ts'],
  gateway: [...BASE, 'access', 'limits', 'listener', 'observability'],

  cli: [
    'types',
    'access',
    'listener/certificates.ts',
    'listener/trust-anchors.ts',
    'partitioner.ts',
    'version.ts',
  ],
  'cli/worker': ['types', 'cli', '../clients/typescript/src/client.ts'],
  'cli/broker-process.ts': ['config/memory.ts'],
  'cli/access/cluster-secret.ts': ['types', 'access', 'cli', 'config.ts'],
  'cli/commands/serve.ts': ['types', 'cli', 'index.ts', 'config.ts', 'config', 'observability'],
  'cli/commands/unsafe-recover.ts': ['types', 'cli', 'index.ts', 'config.ts', 'config'],
  'cli/commands/doctor.ts': ['types', 'cli', 'config.ts', 'config'],
  'cli/commands/config.ts': ['types', 'cli', 'config.ts', 'config'],
  'index.ts': [...BASE, 'config.ts', 'broker.ts'],
}

// The console runs in a browser. Its screens build on its shared folders, and on pure parts of the broker.
const inConsole = (...parts) => parts.map((part) => `../console/${part}`)
const CONSOLE_BASE = [
  'types',
  'snippets',
  'access/requirements.ts',
  'gateway/console/served.ts',
  'gateway/docs/site/search-entry.ts',
  '../clients/typescript/src/generated',
  '../clients/typescript/src/problem.ts',
]
const SCREEN = [...CONSOLE_BASE, 'trace', ...inConsole('api', 'ui', 'worker/protocol.ts')]
Object.assign(LAYERS, {
  '../console/worker': [...CONSOLE_BASE, ...inConsole('api/types.ts', 'records')],
  '../console/api': [...CONSOLE_BASE, ...inConsole('worker')],
  '../console/ui': [...CONSOLE_BASE, ...inConsole('api')],
  '../console/diagram': SCREEN,
  '../console/learn': [...SCREEN, 'paxos', 'detector', ...inConsole('diagram')],
  '../console/partition': [...SCREEN, ...inConsole('diagram')],
  '../console/overview': SCREEN,
  '../console/brokers': SCREEN,
  '../console/access': [...SCREEN, 'access/grants.ts', 'access/principal.ts', 'audit/events.ts'],
  '../console/groups': [...SCREEN, 'cli/json-members.ts'],
  '../console/records': SCREEN,
  '../console/topics': [...SCREEN, ...inConsole('records', 'groups')],
  '../console/docs': [...SCREEN, ...inConsole('shell')],
  '../console': CONSOLE_BASE,
})

// The broker assembles all parts, so it may import everything except its own callers.
LAYERS.broker = Object.keys(LAYERS).filter((layer) => !/^(?:cli\b|index\b|\.\.)/.test(layer))
LAYERS['broker.ts'] = [...LAYERS.broker, 'broker']

/** Layers that import no packages, not even Node's, so that they also run in a browser. */
export const WITHOUT_PACKAGES = ['types', 'errors.ts', 'snippets', 'paxos', 'detector', 'trace']
