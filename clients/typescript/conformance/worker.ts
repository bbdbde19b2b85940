/** The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md. */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createInterface } from 'node:readline'
import { WebSocket } from 'ws'
import { createSynodClient, SynodProblem, type GroupMode, type GroupRecord } from '../src/client.ts'

const [urls = '', topic = '', mode, style, member] = process.argv.slice(3)
const client = createSynodClient(urls.split(','), { WebSocket })
const stop = new AbortController()
const options = { group: 'g', mode: mode as GroupMode, member, signal: stop.signal }
const say = (line: string): void => void process.stdout.write(`${line}\n`)

const commands = new EventEmitter()
createInterface({ input: process.stdin }).on('line', (line) => {
  const [command, id = ''] = line.split(' ')
  if (command === 'stop') stop.abort()
  else commands.emit(id, command)
})

async function handle(record: GroupRecord): Promise<void> {
  const id = `${record.partition}@${record.offset}`
  record.signal.addEventListener('abort', () => say(`lost ${id}`))
  say(`start ${id} ${record.attempt}`)
  for (;;) {
    const [command] = (await once(commands, id)) as [string]
    if (command === 'return') return
    if (command === 'throw') throw new Error('boom')
    if (command === 'done') return record.done()
    if (command === 'fail') return record.fail({ delayMs: 0, reason: 'boom' })
    if (command === 'release') return record.release()
    try {
      const [receipt] = await client.produce(`${topic}-out`, [{ key: id, text: randomUUID() }], { from: record })
      say(`output ${id} ${receipt?.duplicate === true ? 'duplicate' : 'stored'}`)
    } catch (error) {
      process.stderr.write(`${String(error)}\n`)
      say(`output ${id} refused`)
    }
  }
}

try {
  if (style === 'work') await client.work(topic, { ...options, concurrency: 4 }, handle)
  else if (style === 'loop') for await (const record of client.consume(topic, options)) await handle(record)
  else for await (const record of client.consume(topic, { ...options, ack: 'manual' })) void handle(record)
  say('end')
} catch (error) {
  say(`end ${error instanceof SynodProblem ? error.code : 'error'}`)
}
process.stdin.destroy()
