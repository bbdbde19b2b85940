import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { WebSocket } from 'ws'

/** The result of one transfer. The hash covers all values in order. */
export interface Transfer {
  readonly hash: string
  readonly count: number
  readonly bytes: number
}

// One process per transfer, to measure its memory. Arguments: METHOD TOPIC-URL COUNT VALUE-BYTES.
const [method, url = '', countText, bytesText] = process.argv.slice(2)
const count = Number(countText)
const valueBytes = Number(bytesText)
const CREDIT_BYTES = 4 * 1024 * 1024

class Tally {
  readonly #hash = createHash('sha256')
  count = 0
  bytes = 0

  add(value: Uint8Array | string): void {
    this.#hash.update(value)
    this.count++
    this.bytes += value.length
  }

  transfer(): Transfer {
    return { hash: this.#hash.digest('hex'), count: this.count, bytes: this.bytes }
  }
}

/** Sends lines as fast as the broker accepts them, and reads receipts concurrently. */
async function ingest(): Promise<Transfer> {
  const sending = request(`${url}/ingest`, {
    method: 'POST',
    headers: { 'content-type': 'application/x-ndjson' },
  })
  const receipts = readReceipts(sending)
  const tally = new Tally()
  while (tally.count < count) {
    const value = randomBytes(Math.ceil((valueBytes * 3) / 4))
      .toString('base64')
      .slice(0, valueBytes)
    tally.add(value)
    if (!sending.write(`{"text":"${value}"}\n`)) await once(sending, 'drain')
  }
  sending.end()
  await receipts
  return tally.transfer()
}

/** Rejects unless the offsets are consecutive and the last line confirms the count. */
async function readReceipts(sending: ReturnType<typeof request>): Promise<void> {
  const [answer] = (await once(sending, 'response')) as [IncomingMessage]
  let next = 0
  for await (const line of createInterface({ input: answer })) {
    const receipt = JSON.parse(line) as { offset?: number; end?: boolean; accepted?: number }
    if (receipt.end === true && receipt.accepted === count && next === count) return
    if (receipt.offset !== next) throw new Error(`Line ${next}: ${line}`)
    next++
  }
  throw new Error(`The receipts ended after ${next}.`)
}

async function readLines(input: NodeJS.ReadableStream): Promise<Transfer> {
  const tally = new Tally()
  for await (const line of createInterface({ input })) {
    tally.add((JSON.parse(line) as { text: string }).text)
    if (tally.count === count) break
  }
  return tally.transfer()
}

async function stream(): Promise<Transfer> {
  const asking = request(`${url}/stream?from=earliest`)
  asking.end()
  const [answer] = (await once(asking, 'response')) as [IncomingMessage]
  const transfer = await readLines(answer)
  asking.destroy()
  return transfer
}

async function webSocket(): Promise<Transfer> {
  const address = new URL(url)
  const socket = new WebSocket(`ws://${address.host}/v1/ws`, 'synod.v1.bin')
  const send = (frame: unknown): void => {
    const header = Buffer.from(JSON.stringify(frame))
    const length = Buffer.alloc(4)
    length.writeUInt32BE(header.length)
    socket.send(Buffer.concat([length, header]))
  }
  const tally = new Tally()
  await new Promise<void>((resolve, reject) => {
    socket.on('error', reject)
    socket.on('close', (code) => reject(new Error(`Closed with ${code}.`)))
    socket.on('open', () => {
      const topic = address.pathname.split('/').at(-1)
      const credit = { records: 1_000_000_000, bytes: CREDIT_BYTES }
      send({ type: 'subscribe', id: '1', sid: 'a', topic, from: 'earliest', credit })
    })
    socket.on('message', (data: Buffer) => {
      const bytes = addFrame(data, tally)
      if (bytes > 0) send({ type: 'credit', sid: 'a', records: 0, bytes })
      if (tally.count === count) resolve()
    })
  })
  socket.terminate()
  return tally.transfer()
}

/** Returns the total size of the frame's values. */
function addFrame(data: Buffer, tally: Tally): number {
  const begin = 4 + data.readUInt32BE(0)
  const frame = JSON.parse(data.toString('utf8', 4, begin)) as {
    type: string
    records?: readonly { size: number }[]
  }
  if (frame.type === 'error') throw new Error(data.toString('utf8', 4, begin))
  let at = begin
  for (const { size } of frame.records ?? []) tally.add(data.subarray(at, (at += size)))
  return at - begin
}

const METHODS: Readonly<Record<string, () => Promise<Transfer>>> = {
  ingest,
  stream,
  'ws binary': webSocket,
  /** Reads the output of `synod topic export`. */
  lines: () => readLines(process.stdin),
}

const transfer = await METHODS[method ?? '']?.()
console.log(JSON.stringify(transfer))
process.exit(0)
