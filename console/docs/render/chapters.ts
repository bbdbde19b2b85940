import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname } from 'node:path/posix'

export interface Source {
  /** From the root of the repository. */
  readonly file: string
  readonly name: string
  readonly chapter: string
  /** Default: the title of the page. */
  readonly label: string | undefined
}

/** The files of the manual in reading order, with their names in the sidebar. */
const CHAPTERS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Get started': {
    'README.md': 'Introduction',
    'docs/tour.md': 'Five-minute tour',
    'docs/console.md': 'The console',
    'docs/concepts.md': 'Concepts',
    'docs/recipes.md': 'Recipes',
  },
  Build: {
    'docs/producing.md': 'Producing',
    'docs/reading.md': 'Reading',
    'docs/groups.md': 'Workers and groups',
    'docs/groups-http.md': 'Groups over HTTP',
    'docs/sessions.md': 'WebSocket sessions',
    'docs/browsers.md': 'Browsers',
  },
  Clients: {
    'clients/typescript/README.md': 'TypeScript',
    'clients/python/README.md': 'Python',
    'clients/go/README.md': 'Go',
    'clients/java/README.md': 'Java',
  },
  Run: {
    'docs/production.md': 'Going to production',
    'docs/single-broker.md': 'A single broker',
    'docs/install.md': 'Installing',
    'docs/operations.md': 'Operations and settings',
    'docs/monitoring.md': 'Monitoring',
    'docs/statistics.md': 'Statistics',
    'docs/cluster-events.md': 'Cluster events',
    'docs/upgrades.md': 'Upgrades',
    'docs/proxies.md': 'Proxies and caches',
    'docs/kubernetes.md': 'Kubernetes',
    'docs/scale.md': 'Scale',
  },
  Secure: {
    'docs/access.md': 'Access control',
    'docs/issuers.md': 'JWTs and certificates',
    'docs/encryption.md': 'Encryption',
    'docs/limits.md': 'Limits',
    'docs/audit.md': 'Audit log',
    'docs/threats.md': 'Threats',
  },
  Understand: {
    'docs/guarantees.md': 'Guarantees',
    'docs/protocol.md': 'The protocol',
    'docs/paxos-events.md': 'Watching Paxos',
    'docs/lost-disks.md': 'Lost disks',
    'docs/glossary.md': 'Glossary',
  },
}

/** A new file in docs/ appears in a last chapter until it gets a place above. */
export function sources(): Source[] {
  const listed = Object.entries(CHAPTERS).flatMap(([chapter, files]) =>
    Object.entries(files).map(([file, label]) => ({ file, chapter, label })),
  )
  const others = readdirSync('docs')
    .map((name) => `docs/${name}`)
    .filter((file) => file.endsWith('.md') && !listed.some((each) => each.file === file))
    .map((file) => ({ file, chapter: 'More', label: undefined }))
  return [...listed, ...others]
    .filter(({ file }) => existsSync(file))
    .map((each) => ({ ...each, name: nameOf(each.file) }))
}

function nameOf(file: string): string {
  if (file === 'README.md') return 'introduction'
  return file.startsWith('docs/') ? basename(file, '.md') : basename(dirname(file))
}
