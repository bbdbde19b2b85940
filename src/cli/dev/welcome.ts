// Works out which credentials a user of the dev cluster needs, and builds the welcome message.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sh } from '../../base/codec/shell-word.ts'
import { plural } from '../../base/display/words.ts'
import { writeFileDurably } from '../../base/files.ts'
import { isLoopback } from '../../base/loopback.ts'
import { isWellFormedKey } from '../../services/access/keys.ts'
import { ClusterClient, dataOf } from '../client/cluster-client.ts'
import { NO_CREDENTIALS, type ClientCredentials } from '../client/credentials.ts'
import { isAuthFailure } from '../client/errors.ts'
import { outColors } from '../process/output.ts'
import type { RunningProcess } from '../supervisor/supervisor.ts'
import { secretCredentials } from './cluster-file.ts'

/** What a user of the dev cluster needs: nothing, the key in `admin.key`, or a key of their own. */
export type DevAccess = 'open' | 'admin-key' | 'own-key'

export interface DevCluster {
  readonly urls: readonly string[]
  readonly folder: string
  readonly host: string
  /** In hex. */
  readonly clusterSecret: string
}

const QUIET_RETRY = { forMs: 30_000, note: () => {} }

function adminKeyPath(folder: string): string {
  return join(folder, 'admin.key')
}

/**
 * If the cluster listens beyond loopback, creates an API key unless the file `admin.key` holds a valid one. Returns the key, so that `synod
 * dev` can use it for its own requests. Using the cluster secret instead would add an audit event for each request.
 */
export async function prepareAccess({
  urls,
  folder,
  host,
  clusterSecret,
}: DevCluster): Promise<{ readonly access: DevAccess; readonly key?: string }> {
  const path = adminKeyPath(folder)
  const apiWith = (key: ClientCredentials['key']) =>
    new ClusterClient(urls, { ...NO_CREDENTIALS, key }).with({ retry: QUIET_RETRY }).api
  const saved = existsSync(path) ? readFileSync(path, 'utf8').trim() : ''
  try {
    if (isWellFormedKey(saved)) {
      await apiWith(() => saved).GET('/v1/whoami')
      return { access: 'admin-key', key: saved }
    }
  } catch (error) {
    if (!isAuthFailure(error)) throw error
  }
  if (isLoopback(host)) {
    const { isOpen } = await dataOf(apiWith(() => undefined).GET('/v1/whoami'))
    return { access: isOpen ? 'open' : 'own-key' }
  }
  const api = apiWith(secretCredentials(clusterSecret).key)
  const { secret: key } = await dataOf(api.POST('/v1/api-keys', { body: { name: 'dev', grants: ['admin'] } }))
  await writeFileDurably(path, `${key}\n`)
  return { access: 'admin-key', key }
}

/** The message shown when the cluster is ready: its addresses, and commands to copy. */
export function welcomeText(running: readonly RunningProcess[], folder: string, access: DevAccess): string {
  const [first, second] = [running[0], running[1] ?? running[0]]
  if (first === undefined || second === undefined) return 'No broker is running.'
  const curl = access === 'open' ? '  curl' : '  curl -H "Authorization: Bearer $SYNOD_API_KEY"'
  const topic = `${first.url}/v1/topics/greetings`
  const socket = `${second.url.replace(/^http/, 'ws')}/v1/topics/greetings/subscribe`
  const brokers = running.map(
    ({ id, url, pid }) => `  broker ${id}  ${url}  pid ${pid}  log ${join(folder, `broker-${id}.log`)}`,
  )
  const kill =
    running.length < 3
      ? []
      : [
          '',
          'Kill a broker and watch the others take over:',
          outColors.cyan(`  kill -9 ${first.pid}`),
          curl + sh` ${second.url}/v1/cluster`,
        ]
  return [
    outColors.bold(`Synod is ready. Open the console: ${outColors.cyan(`${first.url}/console/`)}`),
    '',
    `${plural(running.length, 'broker')}, data in ${folder}:`,
    ...brokers,
    '',
    ...keyLines(access, folder),
    'Store a record:',
    outColors.cyan(curl + sh` -d hello ${topic}/records`),
    'Read it from any broker and wait for more:',
    outColors.cyan(curl + sh` -N ${`${second.url}/v1/topics/greetings/stream?from=earliest`}`),
    ...(access === 'open'
      ? [
          outColors.cyan(sh`  npx wscat -c ${`${socket}?from=earliest`}`),
          `In your browser’s developer tools, at ${first.url}/docs:`,
          outColors.cyan(
            `  new WebSocket('${socket}?from=earliest').onmessage = (event) => console.log(event.data)`,
          ),
        ]
      : [outColors.cyan(sh`  npx synod tail greetings --from earliest --url ${second.url}`)]),
    ...kafkaLines(first, access),
    ...kill,
    '',
    'Ctrl-C stops the cluster and keeps the data.',
  ].join('\n')
}

function kafkaLines({ kafka }: RunningProcess, access: DevAccess): string[] {
  const login =
    ' -X security.protocol=sasl_plaintext -X sasl.mechanism=PLAIN -X sasl.username=key -X sasl.password=$SYNOD_API_KEY'
  return [
    `Or with any Kafka client, at ${kafka}:`,
    outColors.cyan(sh`  kcat -b ${kafka!} -C -t greetings` + (access === 'open' ? '' : login)),
  ]
}

function keyLines(access: DevAccess, folder: string): string[] {
  if (access === 'open') return []
  if (access === 'admin-key')
    return [
      'This cluster asks for an API key. Load the administrator’s:',
      outColors.cyan(sh`  export SYNOD_API_KEY=$(cat ${adminKeyPath(folder)})`),
    ]
  return [
    'This cluster has API keys, so it asks for one. Set SYNOD_API_KEY to yours, or create another:',
    outColors.cyan(sh`  export SYNOD_API_KEY=$(npx synod api-key create dev --grant admin --data ${folder})`),
  ]
}
