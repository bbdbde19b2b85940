import { Failure, type Stage } from '../stage.ts'
import { Reader } from './readers.ts'

const TOPIC = '/v1/topics/{topic}'

/** An operator closes the inputs under the writers, waits until two readers have reached the end, and opens them again. */
export function startCloser(stage: Stage): void {
  stage.repeat('closer', 700, async () => {
    const ended: Reader[] = []
    stage.spawn('subscriber to the end', async () => ended.push(await subscribeToEnd(stage)))
    await stage.rest(200)
    await setClosed(stage, true)
    stage.spawn('reader to the end', async () => ended.push(await pageToEnd(stage)))
    await stage.until(() =>
      ended.length === 2 || stage.signal.aborted ? undefined : 'a reader of a closed topic still waits',
    )
    // Late appends get time to be acknowledged.
    await stage.rest(300)
    for (const { nextOffsets } of ended) stage.model.ended(stage.inputs, nextOffsets)
    await setClosed(stage, false)
    stage.met(stage.inputs, 'closing')
  })
}

/** Each change names the revision that it is for, so that one that arrives late has no effect. */
export async function setClosed(stage: Stage, closed: boolean): Promise<void> {
  const { api } = stage.connect()
  const path = { topic: stage.inputs }
  for (;;) {
    const query = { consistency: 'linearizable' } as const
    const { data, response } = await stage.must(() => api.GET(TOPIC, { params: { path, query } }))
    if (data!.config.closed === closed) return
    const request = {
      params: { path },
      headers: { 'If-Match': response.headers.get('etag') },
      body: { config: { closed } },
    }
    if (!((await stage.attempt(api.PATCH(TOPIC, request), 'etag-mismatch')) instanceof Failure)) return
  }
}

async function subscribeToEnd(stage: Stage): Promise<Reader> {
  const { inputs, signal } = stage
  const read = async () => {
    const reader = new Reader(stage, inputs)
    for await (const record of stage.connect().subscribe(inputs, { signal })) reader.got(record)
    signal.throwIfAborted()
    return reader
  }
  for (; ; await stage.rest(100)) {
    const reader = await stage.attempt(read(), 'offset-trimmed')
    if (!(reader instanceof Failure)) return reader
  }
}

async function pageToEnd(stage: Stage): Promise<Reader> {
  for (let reader = new Reader(stage, stage.inputs); ; await stage.rest(200)) {
    stage.signal.throwIfAborted()
    const failure = await reader.readToEnd(stage.connect())
    if (reader.end === 'closed') return reader
    if (failure?.problem?.code === 'offset-trimmed') reader = new Reader(stage, stage.inputs)
  }
}
