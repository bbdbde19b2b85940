import { Violation } from '../../sim/harness/judge.ts'
import { Failure, type Stage } from '../stage.ts'

const GROUP = 'cancelling'
const ROUTE = '/v1/topics/{topic}/groups/{group}'
/** With so little room, the records of a busy key go to its backlog at once. */
const CONFIG = { order: 'key', maxOpen: 50, leaseMs: 5_000 } as const

/** Cancels recent inputs in a queue of its own. It is that queue's only worker, so it knows which fetches follow a cancellation. */
export function startCanceller(stage: Stage): void {
  const { inputs: topic, random } = stage
  const client = stage.connect()
  const { api } = client
  const path = { topic, group: GROUP }
  const cancelled = new Set<string>()
  const cancel = async (): Promise<void> => {
    const status = await stage.attempt(api.GET(ROUTE, { params: { path } }))
    if (status instanceof Failure) return
    const { partition, highWatermark = 0 } = random.pick(status.data!.partitions)
    const offset = Math.max(0, highWatermark - random.integer(4))
    const result = await stage.attempt(
      client.jobs(topic, GROUP).cancel({ partition, offset }),
      'record-unchanged',
      'invalid-field',
    )
    if (!(result instanceof Failure)) cancelled.add(`${partition}@${offset}`)
    const body = { action: 'dismiss', state: 'parked' } as const
    if (random.chance(0.5)) await stage.attempt(api.POST(`${ROUTE}/records`, { params: { path }, body }))
  }
  const work = async (): Promise<void> => {
    const fetched = await stage.attempt(
      api.POST(`${ROUTE}/fetch`, { params: { path, query: { wait: '0s', limit: 5 } } }),
    )
    if (fetched instanceof Failure) return
    const { delivery, records } = fetched.data!
    for (const { partition, offset } of records)
      if (cancelled.has(`${partition}@${offset}`))
        throw new Violation(
          'cancellation',
          `the cancelled job ${partition}@${offset} of ${topic} was delivered`,
        )
    if (delivery !== undefined)
      await stage.attempt(api.POST(`${ROUTE}/settle`, { params: { path }, body: { delivery, rest: 'done' } }))
  }
  let creating: Promise<unknown> | undefined
  stage.repeat('canceller', 500, async () => {
    await (creating ??= stage.must(() =>
      api.PUT(ROUTE, { params: { path }, body: { mode: 'queue', config: CONFIG } }),
    ))
    await cancel()
    await work()
  })
}
