const BASE = ['types', 'errors.ts']
const PAXOS_TYPES = ['entry', 'ballot', 'state', 'messages', 'effects'].map((name) => `paxos/${name}.ts`)

/**
 * What each part of `src` may import besides itself. Keys and values are folders or files below `src`.
 * The longest key that contains a file is the file's layer.
 */
export const LAYERS = {
  types: [],
  'errors.ts': ['types'],
  'version.ts': [],
  observability: ['types'],
  config: BASE,
  'config.ts': [...BASE, 'config'],

  paxos: ['types'],
  detector: ['types', 'paxos/link-view.ts', 'paxos/may-vote.ts'],

  storage: [...BASE, ...PAXOS_TYPES],
  transport: [...BASE, ...PAXOS_TYPES, 'detector/heartbeat.ts'],

  partition: [...BASE, 'observability', 'paxos', 'detector', 'storage', 'transport'],
  controller: [...BASE, 'observability', 'partition'],

  gateway: [...BASE, 'observability'],

  cli: ['types'],
  'cli/commands/serve.ts': ['types', 'cli', 'index.ts', 'config.ts', 'config'],
  'cli/commands/unsafe-recover.ts': ['types', 'cli', 'index.ts', 'config.ts', 'config'],
  'cli/commands/doctor.ts': ['types', 'cli', 'config.ts', 'config'],
  'cli/commands/config.ts': ['types', 'cli', 'config.ts', 'config'],
  'index.ts': [...BASE, 'config.ts', 'broker.ts'],
}

// The broker assembles all parts, so it may import everything except its own callers.
LAYERS.broker = Object.keys(LAYERS).filter((layer) => !/^(cli|index)\b/.test(layer))
LAYERS['broker.ts'] = [...LAYERS.broker, 'broker']

/** Layers that import no packages, not even Node's, so that they also run in a browser. */
export const WITHOUT_PACKAGES = ['types', 'errors.ts', 'paxos', 'detector']
