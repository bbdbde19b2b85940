import assert from 'node:assert/strict'
import type { KeyValue, Pair } from '../../src/replication/storage/key-value.ts'
import { recordKey } from '../../src/replication/storage/keys.ts'

/** Every record of a journal. */
export async function recordsOf(journal: KeyValue): Promise<readonly Pair[]> {
  return await journal.scan({ from: recordKey(0), below: recordKey(2 ** 40), countMax: 100_000 })
}

/** Flips a bit in the last byte of the text, in each journal record that contains it. Returns the number of records. */
export async function flipText(journal: KeyValue, text: string): Promise<number> {
  let count = 0
  for (const { key, value } of await recordsOf(journal)) {
    const at = Buffer.from(value).indexOf(text)
    if (at < 0) continue
    await putFlipped(journal, { key, value }, at + text.length - 1)
    count++
  }
  assert.ok(count > 0, `No record holds '${text}'.`)
  return count
}

export async function putFlipped(journal: KeyValue, { key, value }: Pair, at: number): Promise<void> {
  // Copy the value, because the broker may hold views of it.
  const flipped = Buffer.from(value)
  flipped[at]! ^= 0x10
  await journal.batch([{ type: 'put', key, value: flipped }], { sync: true })
}
