import assert from 'node:assert/strict'
import { request, type IncomingMessage } from 'node:http'
import { test } from 'node:test'
import { onLines, type IngestLine } from '../../api/http/support/open-ingest.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { busiestLeader, createTopic } from '../api.ts'
import { readAll } from '../read-all.ts'

const PARTITIONS = 3
const LINES = 400
const REPETITIONS = 10
/** Repetitions in which the busiest leader is killed, too; it is back some seconds later. */
const KILLS: ReadonlySet<number> = new Set([2, 7])

interface Sent {
  readonly receipts: readonly IngestLine[]
  /** Undefined: the connection broke. */
  readonly last: IngestLine | undefined
}

/** Sends the lines. With `cutAfter` receipts the connection is destroyed, and `onCut` is called before. */
function ingest(
  url: string,
  lines: readonly string[],
  headers: object,
  cutAfter?: number,
  onCut?: () => void,
): Promise<Sent> {
  return new Promise((resolve) => {
    const receipts: IngestLine[] = []
    let last: IngestLine | undefined
    const sent = request(`${url}/v1/topics/orders/ingest`, {
      method: 'POST',
      agent: false,
      headers: { 'Content-Type': 'application/x-ndjson', ...headers },
      timeout: 15_000,
    })
    sent.on('timeout', () => sent.destroy())
    sent.on('error', () => undefined)
    sent.on('close', () => resolve({ receipts, last }))
    sent.on('response', (response: IncomingMessage) => {
      response.on('error', () => undefined)
      onLines(response, (received) => {
        for (const line of received) {
          if (line.end === true || line.problem !== undefined) last = line
          else receipts.push(line)
        }
        if (cutAfter === undefined || receipts.length < cutAfter || sent.destroyed) return
        onCut?.()
        sent.destroy()
      })
    })
    // In pieces, so that the connection is cut while lines are on their way.
    sent.write(lines.slice(0, LINES / 2).join(''))
    if (cutAfter === undefined || cutAfter > LINES / 2) sent.end(lines.slice(LINES / 2).join(''))
  })
}

test('An ingest stores each line once across broken connections and failovers', async (t) => {
  const cluster = await startDev(t)
  const nth = (turn: number): string => cluster.brokers()[turn % cluster.brokers().length]!.url
  await createTopic(nth(0), 'orders', { partitions: PARTITIONS })
  const placeOf = new Map<string, string>()
  const numberedValues = new Map<string, string[]>()

  /** After its cut, a keyed ingest starts over, a numbered one resumes after its last receipt, and a plain one gives up. */
  async function run(form: 'keyed' | 'numbered' | 'plain', turn: number, onCut: () => void): Promise<void> {
    const name = `${form}-${turn}`
    const values = upTo(LINES).map((index) => `${name}/${index}`)
    const lines = values.map(
      (text, at) => `${JSON.stringify({ text, ...(form === 'keyed' && { key: `k${at % 7}` }) })}\n`,
    )
    let from = 0
    const send = async (url: string, cutAfter?: number) => {
      const numbered = { 'Producer-Id': name, 'Producer-Epoch': 0, 'Producer-Seq': from }
      const headers = { keyed: { 'Idempotency-Key': name }, numbered, plain: {} }[form]
      const { receipts, last } = await ingest(url, lines.slice(from), headers, cutAfter, onCut)
      for (const [index, { partition, offset }] of receipts.entries()) {
        // A broker remembers the offsets of only the latest sequence numbers.
        if (form === 'numbered' && offset === undefined) continue
        const [value, place] = [values[from + index]!, `${partition}@${offset}`]
        assert.equal(placeOf.get(value) ?? place, place, `${value} has one place`)
        placeOf.set(value, place)
      }
      const isComplete = last?.end === true && from + receipts.length === LINES
      if (form === 'numbered') from += receipts.length
      return isComplete || from === LINES ? undefined : (last ?? 'The connection broke.')
    }
    await send(nth(turn), 1 + ((turn * 37) % LINES))
    if (form === 'plain') return
    await within(30_000, async () => assert.equal(await send(nth(turn + 1)), undefined))
    // Repeat on the third broker, where every line is now a duplicate.
    if (form === 'keyed') await send(nth(turn + 2))
    else numberedValues.set(name, values)
  }

  for (const turn of upTo(REPETITIONS)) {
    if (KILLS.has(turn)) await within(60_000, () => assert.equal(cluster.brokers().length, 3))
    const victims = KILLS.has(turn) ? [await within(30_000, () => busiestLeader(nth(0), 'orders'))] : []
    const onCut = () => victims.splice(0).forEach((id) => cluster.kill(id))
    await Promise.all((['keyed', 'numbered', 'plain'] as const).map((form) => run(form, turn, onCut)))
  }
  await within(30_000, async () => {
    const stored = await readAll(nth(0), 'orders', PARTITIONS)
    const places = new Map(stored.map(({ value, partition, offset }) => [value, `${partition}@${offset}`]))
    assert.equal(places.size, stored.length, 'No line is stored twice.')
    for (const [value, place] of placeOf) assert.equal(places.get(value), place, value)
    for (const [name, values] of numberedValues)
      assert.deepEqual(
        [...places.keys()].filter((value) => value.startsWith(`${name}/`)),
        values,
      )
  })
})
