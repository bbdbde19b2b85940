import { join } from 'node:path'
import { countText, outColors } from '../process/output.ts'
import { adminKeyPath, type DevAccess } from './admin-key.ts'
import type { RunningProcess } from './supervisor.ts'

/** The message shown when the cluster is ready: its addresses, and commands to copy. */
export function welcomeText(running: readonly RunningProcess[], folder: string, access: DevAccess): string {
  const [first, second] = [running[0], running[1] ?? running[0]]
  if (first === undefined || second === undefined) return 'No broker is running.'
  const header = access === 'open' ? '' : ' -H "Authorization: Bearer $SYNOD_KEY"'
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
          `  curl${header} ${second.url}/v1/cluster`,
        ]
  return [
    outColors.bold(`Synod is ready. Open the console: ${outColors.cyan(`${first.url}/console/`)}`),
    '',
    `${countText(running.length, 'broker')}, data in ${folder}:`,
    ...brokers,
    '',
    ...keyLines(access, folder),
    'Store a record:',
    outColors.cyan(`  curl${header} -d hello ${topic}/records`),
    'Read it from any broker and wait for more:',
    outColors.cyan(`  curl${header} -N '${second.url}/v1/topics/greetings/stream?from=earliest'`),
    ...(access === 'open'
      ? [
          outColors.cyan(`  npx wscat -c '${socket}?from=earliest'`),
          `In your browser’s developer tools, at ${first.url}/docs:`,
          outColors.cyan(
            `  new WebSocket('${socket}?from=earliest').onmessage = (event) => console.log(event.data)`,
          ),
        ]
      : [outColors.cyan(`  npx synod tail greetings --from earliest --url ${second.url}`)]),
    ...kill,
    '',
    'Ctrl-C stops the cluster and keeps the data.',
  ].join('\n')
}

function keyLines(access: DevAccess, folder: string): string[] {
  if (access === 'open') return []
  if (access === 'admin-key')
    return [
      'This cluster asks for a key. Load the administrator’s:',
      outColors.cyan(`  export SYNOD_KEY=$(cat ${shellWord(adminKeyPath(folder))})`),
    ]
  return [
    'This cluster has keys, so it asks for one. Set SYNOD_KEY to yours, or create another:',
    outColors.cyan(
      `  export SYNOD_KEY=$(npx synod key create dev --grant admin --data ${shellWord(folder)})`,
    ),
  ]
}

function shellWord(text: string): string {
  return /^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
