import { COPY_TYPE, segmentsOf } from '../../../src/services/log/port/copy.ts'
import { Failure, type Client, type Stage } from '../stage.ts'
import { Reader } from './readers.ts'

const TRIMMED = 'offset-trimmed'

/**
 * Two restores race to copy partition 0 of the inputs into a topic of their own. Their ranges overlap, or begin too late, as if a
 * request had been lost. The copy's reader must get what a reader of the inputs may get.
 */
export function startCopiers(stage: Stage, copy: string): void {
  const progress = { confirmedEnd: 0 }
  for (const client of [stage.connect(), stage.connect()])
    stage.repeat('copier', stage.plan.pauseMs / 2, () => copyRange(stage, client, copy, progress))
  stage.repeat('reader of the copy', 700, () =>
    new Reader(stage, copy, stage.inputs).readToEnd(stage.connect()),
  )
}

async function copyRange(stage: Stage, client: Client, copy: string, progress: { confirmedEnd: number }) {
  const { model, random } = stage
  const pathOf = (topic: string) => `/v1/topics/${topic}/partitions/0/copy`
  const send = (path: string, init?: RequestInit) =>
    client.send(new Request(client.url + path, init), { isRepeatable: true, signal: stage.signal })
  const bounds = await stage.attempt(client.get(`${pathOf(stage.inputs)}/bounds`))
  if (bounds instanceof Failure) return
  const { logStart, end } = bounds as { logStart: number; end: number }
  const knownEnd = progress.confirmedEnd
  const from = Math.max(logStart, knownEnd + random.pick([0, 0, 0, -3, 2]))
  const until = Math.min(end, from + 1 + random.integer(8))
  if (until <= from) return
  const reading = send(`${pathOf(stage.inputs)}?from=${from}&until=${until}`)
  const page = await stage.attempt(reading, TRIMMED, 'offset-out-of-range')
  if (page instanceof Failure) return
  const body = Buffer.from(await page.arrayBuffer())
  const request = { method: 'POST', headers: { 'content-type': COPY_TYPE }, body }
  const result = await stage.attempt(send(`${pathOf(copy)}?start=${logStart}`, request), 'offset-mismatch')
  if (result instanceof Failure) {
    const isMismatch = result.problem?.code === 'offset-mismatch'
    return model.demand(
      !isMismatch || from > knownEnd,
      'copy',
      `a copy from ${from} is rejected at ${knownEnd}`,
    )
  }
  const { nextOffset } = (await result.json()) as { nextOffset: number }
  const least = Math.max(knownEnd, segmentsOf(body).at(-1)?.next ?? 0)
  model.demand(nextOffset >= least, 'copy', `a copy up to ${least} is confirmed with the end ${nextOffset}`)
  progress.confirmedEnd = Math.max(progress.confirmedEnd, nextOffset)
  stage.met(stage.inputs, 'copies')
}
