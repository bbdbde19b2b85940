import assert from 'node:assert/strict'
import { request, type IncomingMessage } from 'node:http'
import { test } from 'node:test'
import { onLines, type IngestLine } from '../../api/http/support/open-ingest.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { busiestLeader, createTopic } from '../api.ts'
import { readAll } from '../read-all.ts'

const PARTITIONS = 3
const LINES = 400
const REPETITIONS = 20
/** Repetitions in which the busiest leader is killed, too; it is back some seconds later. */
const KILLS: ReadonlySet<number> = new Set([4, 14])

interface Sent {
  readonly receipts: readonly IngestLine[]
  /** Undefined: the connection broke. */
  readonly last: IngestLine | undefined
}

/** Sends the body under the key. With `cutAfter` receipts the connection is destroyed, and `onCut` is called before. */
function ingest(
  url: string,
  options: {
    readonly key: string
    readonly body: string
    readonly cutAfter?: number
    readonly onCut?: () => void
  },
): Promise<Sent> {
  const { key, body, cutAfter, onCut } = options
  return new Promise((resolve) => {
    const receipts: IngestLine[] = []
    let last: IngestLine | undefined
    const sent = request(`${url}/v1/topics/orders/ingest`, {
      method: 'POST',
      agent: false,
      headers: { 'Content-Type': 'application/x-ndjson', 'Idempotency-Key': key },
      timeout: 15_000,
    })
    sent.on('timeout', () => sent.destroy())
    sent.on('error', () => undefined)
    sent.on('close', () => resolve({ receipts, last }))
    sent.on('response', (response: IncomingMessage) => {
      response.on('error', () => undefined)
      onLines(response, (lines) => {
        for (const line of lines) {
          if (line.end === true || line.problem !== undefined) last = line
          else receipts.push(line)
        }
        if (cutAfter === undefined || receipts.length < cutAfter || sent.destroyed) return
        onCut?.()
        sent.destroy()
      })
    })
    // In pieces, so that the connection is cut while lines are on their way.
    const half = body.indexOf('\n', body.length / 2) + 1
    sent.write(body.slice(0, half))
    if (cutAfter === undefined || cutAfter > LINES / 2) sent.end(body.slice(half))
  })
}

test('A keyed ingest stores each line once across broken connections and failovers', async (t) => {
  const cluster = await startDev(t)
  const urls = () => cluster.brokers().map(({ url }) => url)
  const nth = (turn: number): string => urls()[turn % urls().length]!
  await createTopic(urls()[0]!, 'orders', { partitions: PARTITIONS })
  const placeOf = new Map<string, string>()
  for (let repetition = 0; repetition < REPETITIONS; repetition++) {
    const key = `import-${repetition}`
    const values = Array.from({ length: LINES }, (_, index) => `${repetition}-${index}`)
    const body = values.map((text, index) => `${JSON.stringify({ key: `k${index % 7}`, text })}\n`).join('')
    const note = ({ receipts }: Sent): void => {
      for (const [index, { partition, offset }] of receipts.entries()) {
        const place = `${partition}@${offset}`
        assert.equal(placeOf.get(values[index]!) ?? place, place, `${values[index]} has one place`)
        placeOf.set(values[index]!, place)
      }
    }
    const cutAfter = 1 + ((repetition * 37) % LINES)
    const victim = KILLS.has(repetition) ? await busiestLeader(urls()[0]!, 'orders') : undefined
    const onCut = (): void => void (victim !== undefined && cluster.kill(victim))
    note(await ingest(nth(repetition), { key, body, cutAfter, onCut }))
    await within(30_000, async () => {
      const sent = await ingest(nth(repetition + 1), { key, body })
      note(sent)
      const { problem } = sent.last ?? {}
      if (problem !== undefined && !problem.retryable) t.diagnostic(JSON.stringify(problem))
      assert.equal(sent.last?.end, true)
      assert.equal(sent.receipts.length, LINES)
    })
    // Repeat on the third broker, where every line is now a duplicate.
    note(await ingest(nth(repetition + 2), { key, body }))
  }
  assert.equal(placeOf.size, LINES * REPETITIONS)
  await within(30_000, async () => {
    const stored = await readAll(urls()[0]!, 'orders', PARTITIONS)
    assert.equal(stored.length, LINES * REPETITIONS)
    for (const { value, partition, offset } of stored)
      assert.equal(placeOf.get(value), `${partition}@${offset}`, value)
  })
})
