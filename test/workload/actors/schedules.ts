import type { Timing } from 'synod-client'
import type { Entry } from '../model.ts'
import { Failure, sleep, type Client, type Stage } from '../stage.ts'

/** What the brokers may add to a delay while they doubt the time. */
const DOUBT_MS = 5_000
const ROUNDING_MS = 5
/** Only a wrong clock makes such a schedule due during a run. */
const FAR_MS = 200_000
/** Its own turns lie beyond every run. */
const RARELY = { cron: '0 0 29 2 *' }

/** Callers that schedule a record, and may change their minds at about the time when it is due. */
export function startSchedules(stage: Stage): void {
  for (const client of [stage.connect(), stage.connect(), stage.connect()])
    stage.repeat('caller of schedules', stage.plan.pauseMs, () => story(stage, client))
}

export function draftScheduled(stage: Stage, topic: string, delayMs: number): Entry {
  // A condition can only be judged if the offsets of all records of its key are known.
  const key = stage.has('conditions') ? `s${stage.run.recordCount}` : stage.anyKey()
  return stage.draft({ topic, key, isScheduled: true, showsFromMs: performance.now() + delayMs })
}

async function story(stage: Stage, client: Client): Promise<void> {
  const { model, random, signal } = stage
  const topic = stage.anyTopic()
  const schedules = client.schedules(topic)
  const change = random.pick(['none', 'none', 'far', 'recur', 'run', 'cancel', 'cancel', 'replace'] as const)
  const isFar = change === 'far' || change === 'recur'
  const delayMs = isFar ? FAR_MS : Math.round(random.between(0, random.pick([60, 600, 3_000])))
  const entry = draftScheduled(stage, topic, delayMs)
  const name = entry.id
  const put = (each: Entry, timing: Timing) =>
    stage.must(() => schedules.put(name, stage.recordOf(each), timing, { idempotencyKey: each.id, signal }))
  const earliestMs = Date.now() + delayMs
  const timing = change === 'recur' ? RARELY : random.pick([{ delayMs }, { at: new Date(earliestMs) }])
  const dueMs = Date.parse((await put(entry, timing)).at)
  const isPlausible = dueMs >= earliestMs - ROUNDING_MS && dueMs <= Date.now() + delayMs + DOUBT_MS
  model.demand(
    isPlausible || timing === RARELY,
    'schedule',
    `${name} is due ${dueMs - earliestMs} ms too late`,
  )
  if (change === 'none') return model.settle(entry, 'stored')
  if (change === 'far') return

  await sleep(Math.max(0, Math.min(dueMs - Date.now(), 600) + random.between(-40, 120)))
  if (change === 'run' || change === 'recur') {
    entry.showsFromMs = Math.min(entry.showsFromMs, performance.now())
    const result = await stage.attempt(schedules.run(name, { signal }), 'schedule-not-found')
    if (change === 'run' || !(result instanceof Failure)) model.settle(entry, 'stored')
    return
  }
  if (change === 'cancel') {
    const isCancelled = await stage.must(() => schedules.cancel(name, { signal }))
    model.settle(entry, isCancelled ? 'absent' : 'stored')
  } else {
    const successor = draftScheduled(stage, topic, 100)
    await put(successor, { delayMs: 100 })
    model.settle(successor, 'stored')
  }
  if (random.chance(0.3))
    model.demand((await put(entry, timing)).duplicate, 'schedule', `a late retry of ${name} counts as new`)
}
