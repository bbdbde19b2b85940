import { upTo } from '../../support/lists.ts'
import { NO_VALUE, type Entry } from '../model.ts'
import { Failure, type Client, type Stage } from '../stage.ts'

const TOMBSTONE_RATE = 0.15

/** Producers, callers of transactions and conditional writers. They all race for the same few keys. */
export function startWriters(stage: Stage): void {
  const { pauseMs } = stage.plan
  const start = (name: string, count: number, step: (stage: Stage, client: Client) => Promise<void>) => {
    for (const client of upTo(count).map(() => stage.connect()))
      stage.repeat(name, pauseMs, () => step(stage, client))
  }
  start('producer', stage.has('conditions') ? 1 : 2, produce)
  start('producer with concurrent calls', 1, produceConcurrently)
  if (stage.has('http-transactions')) start('caller of transactions', 1, transact)
  if (stage.has('conditions')) start('conditional writer', 4, useKey)
  if (stage.has('schemas')) start('producer of wrong values', 1, breakSchema)
}

function draft(stage: Stage, fields: Partial<Entry> = {}): Entry {
  return stage.draft({ isTombstone: stage.random.chance(TOMBSTONE_RATE), ...fields })
}

async function produce(stage: Stage, client: Client): Promise<void> {
  const topic = stage.anyTopic()
  const entries = upTo(1 + stage.random.integer(3)).map(() => draft(stage, { topic }))
  const records = entries.map((entry) => stage.recordOf(entry, true))
  const options = { idempotencyKey: entries[0]!.id, signal: stage.signal }
  const receipts = await stage.must(() => client.produce(topic, records, options))
  for (const [index, entry] of entries.entries()) stage.model.settle(entry, 'stored', receipts[index]!.offset)
}

/** The library combines these calls into one request, which it retries under a key of its own. */
async function produceConcurrently(stage: Stage, client: Client): Promise<void> {
  const topic = stage.anyTopic()
  const call = async (entry: Entry): Promise<void> => {
    const result = await stage.attempt(client.produce(topic, [stage.recordOf(entry)], { maxTries: 4 }))
    if (!(result instanceof Failure)) stage.model.settle(entry, 'stored', result[0]!.offset)
    else if (result.isDefinite) stage.model.settle(entry, 'absent')
  }
  await Promise.all(upTo(2).map(() => call(draft(stage, { topic }))))
}

async function transact(stage: Stage, client: Client): Promise<void> {
  const entries = upTo(2 + stage.random.integer(3)).map(() => draft(stage))
  for (const entry of entries) entry.batch = entries.map(({ id }) => id)
  const records = entries.map((entry) => ({ ...stage.recordOf(entry), topic: entry.topic }))
  // The key of a transaction belongs to its caller, whom all runs in a cluster share.
  const options = { idempotencyKey: `${stage.inputs}-${entries[0]!.id}`, signal: stage.signal }
  const receipts = await stage.must(() => client.transact(records, options))
  for (const [index, entry] of entries.entries()) {
    stage.model.settle(entry, 'stored', receipts[index]!.offset)
    stage.met(entry.topic, 'http-transactions')
  }
}

/** Sends a valid record together with one that breaks the schema. The model then rejects any sight of either. */
async function breakSchema(stage: Stage, client: Client): Promise<void> {
  const topic = stage.anyTopic()
  const [valid, wrong] = [stage.draft({ topic }), stage.draft({ topic })]
  for (const entry of [valid, wrong]) stage.model.settle(entry, 'absent')
  const records = [stage.recordOf(valid), { key: wrong.key, partition: wrong.partition, text: wrong.id }]
  const options = { signal: stage.signal }
  const sending = stage.random.chance(0.5)
    ? client.produce(topic, records, options)
    : client.transact(
        records.map((record) => ({ ...record, topic })),
        options,
      )
  const result = await stage.attempt(sending, 'schema-mismatch')
  if (!(result instanceof Failure)) stage.model.settle(wrong, 'stored', result[1]!.offset)
  else if (result.problem?.code === 'schema-mismatch') stage.met(topic, 'schemas')
}

async function useKey(stage: Stage, client: Client): Promise<void> {
  const { model, random, signal } = stage
  const place = { topic: stage.inputs, key: stage.anyKey() }
  const floor = model.floorOf(place)
  const choice = random.integer(12)
  if (choice > 2) return writeIf(stage, client, place, choice > 4 ? floor : NO_VALUE)
  const values = client.values(place.topic)
  const options = { consistency: 'linearizable', signal } as const
  const fromTable = async () => {
    const records = []
    for await (const page of values.list(options)) records.push(...page.records)
    return records.find(({ key }) => key === place.key)
  }
  const found = await stage.attempt<{ offset: number } | undefined>(
    choice === 0 ? fromTable() : values.get(place.key, options),
  )
  // Compaction takes a value out of a table if its key changes while the table is read.
  if (found instanceof Failure || (choice === 0 && found === undefined && stage.has('compaction'))) return
  model.sighted({
    ...place,
    by: choice === 0 ? 'a table' : 'a read',
    floor,
    offset: found?.offset ?? NO_VALUE,
  })
}

async function writeIf(stage: Stage, client: Client, place: Pick<Entry, 'topic' | 'key'>, expected: number) {
  const { model, signal } = stage
  const floor = model.floorOf(place)
  const entry = draft(stage, { ...place, expected })
  const record = { ...stage.recordOf(entry), expectedKeyOffset: expected }
  const send = () => client.produce(place.topic, [record], { idempotencyKey: entry.id, signal })
  const result = await stage.insist(send, 'key-changed')
  if (result instanceof Failure) {
    if (result.isDefinite) model.settle(entry, 'absent')
    return model.sighted({ ...place, by: entry.id, floor, offset: result.problem!['keyOffset'] as number })
  }
  const { offset } = result[0]!
  model.settle(entry, 'stored', offset)
  model.sighted({ ...place, by: 'a receipt', floor: NO_VALUE, offset: offset! })
  stage.met(place.topic, 'conditions')
}
