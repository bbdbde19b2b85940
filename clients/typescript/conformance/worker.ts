/** The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md. */
import { randomUUID } from 'node:crypto'
import { EventEmitter, on } from 'node:events'
import { createInterface } from 'node:readline'
import { WebSocket } from 'ws'
import {
  createSynodClient,
  PermanentFailure,
  SynodProblem,
  type GroupBatch,
  type GroupMode,
  type GroupRecord,
} from '../src/client.ts'

const [urls = '', topic = '', mode, style, member] = process.argv.slice(3)
const { CONCURRENCY = '4', BLOCK_MS = '0', STOP_MS, FROM: from } = process.env
const say = (line: string): void => void process.stdout.write(`${line}\n`)
const client = createSynodClient(urls.split(','), { WebSocket, onWarning: (text) => say(`warning ${text}`) })
const stop = new AbortController()
const stopTimeoutMs = STOP_MS === undefined ? undefined : Number(STOP_MS)
const options = { group: 'g', mode: mode as GroupMode, member, from, signal: stop.signal, stopTimeoutMs }
const concurrency = Number(CONCURRENCY)
const batches = { limit: 5, waitMs: 1_000 }

const THROWN: Readonly<Record<string, () => unknown>> = {
  plain: () => new Error('boom'),
  permanent: () => new PermanentFailure('boom'),
  cause: () => new Error(`outer ${'x'.repeat(300)}`, { cause: new Error('boom') }),
  several: () => new AggregateError([new Error('boom'), new Error('bang')]),
  empty: () => new (class BoomError extends Error {})(),
  odd: () => ({ what: 'boom' }),
  null: () => null,
}

/** The latest handler of each record. */
const handlers = new Map<string, EventEmitter>()
createInterface({ input: process.stdin }).on('line', (line) => {
  const [command, id = '', argument] = line.split(' ')
  if (command === 'stop') stop.abort()
  else handlers.get(id)?.emit('command', command, id, argument)
})

const idOf = ({ partition, offset }: GroupRecord): string => `${partition}@${offset}`

function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs)
}

async function handle(input: GroupRecord | GroupBatch): Promise<void> {
  const isSingle = 'offset' in input
  const records = isSingle ? [input] : input
  const commands = new EventEmitter()
  for (const record of records) {
    handlers.set(idOf(record), commands)
    record.signal.addEventListener('abort', () => say(`lost ${idOf(record)}`))
  }
  block(Number(BLOCK_MS))
  say(
    isSingle
      ? `start ${idOf(input)} ${input.attempt}`
      : `batch ${records.map((each) => `${idOf(each)}:${each.attempt}`).join(' ')}`,
  )
  for await (const [command, id, argument] of on(commands, 'command') as AsyncIterable<
    [string, string, string | undefined]
  >) {
    const record = records.find((each) => idOf(each) === id)!
    if (command === 'return') return
    if (command === 'throw') throw THROWN[argument ?? 'plain']!()
    if (command === 'block') block(Number(argument))
    else if (command === 'produce') await produce(record)
    else if (command === 'transact')
      await transact(
        id,
        records.filter(({ offset }) => offset >= record.offset),
      )
    else {
      if (command === 'done') record.done()
      else if (command === 'report') record.fail(THROWN[argument!]!() as Error)
      else if (command === 'release')
        record.release(argument === undefined ? {} : { delayMs: Number(argument) })
      else record.fail({ delayMs: Number(argument ?? 0), reason: 'boom', park: command === 'park' })
      if (isSingle) return
    }
  }
}

async function produce(record: GroupRecord): Promise<void> {
  const id = idOf(record)
  try {
    const [receipt] = await client.produce(`${topic}-out`, [{ key: id, text: randomUUID() }], {
      from: record,
    })
    say(`output ${id} ${receipt?.duplicate === true ? 'duplicate' : 'stored'}`)
  } catch (error) {
    process.stderr.write(`${String(error)}\n`)
    say(`output ${id} refused`)
  }
}

async function transact(id: string, done: GroupBatch): Promise<void> {
  const outputs = done.map((each) => ({ topic: `${topic}-out`, key: idOf(each), text: randomUUID() }))
  try {
    await client.transact(outputs, { done })
    say(`output ${id} stored`)
  } catch (error) {
    process.stderr.write(`${String(error)}\n`)
    say(`output ${id} ${error instanceof SynodProblem ? error.code : 'refused'}`)
  }
}

try {
  if (style === 'work') await client.work(topic, { ...options, concurrency }, handle)
  else if (style === 'work-batch')
    await client.workBatch(topic, { ...options, ...batches, concurrency }, handle)
  else if (style === 'loop') for await (const record of client.consume(topic, options)) await handle(record)
  else if (style === 'loop-batch')
    for await (const batch of client.consumeBatches(topic, { ...options, ...batches })) await handle(batch)
  else for await (const record of client.consume(topic, { ...options, ack: 'manual' })) void handle(record)
  say('end')
} catch (error) {
  say(`end ${error instanceof SynodProblem ? error.code : 'error'}`)
}
process.stdin.destroy()
