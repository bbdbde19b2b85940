// The rows of a whole shard as one text, which fits into a command. See "Versions" in DESIGN.md.
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { asBuffer } from '../../../base/codec/bytes.ts'
import type { Row } from '../../../replication/replica/state-machine.ts'

/** The size of the largest record, which every link and journal can carry. */
const COPY_BYTES_MAX = 8 * 1024 * 1024

/** Undefined if the state is too large for one entry. */
export function encodeStateCopy(rows: Iterable<Row>): string | undefined {
  const pairs = Array.from(rows, ({ key, value }) => [asBuffer(key).toString(), asBuffer(value!).toString()])
  const text = deflateRawSync(JSON.stringify(pairs), { level: 1 }).toString('base64')
  return text.length <= COPY_BYTES_MAX ? text : undefined
}

export function decodeStateCopy(text: string): Row[] {
  const pairs = JSON.parse(inflateRawSync(Buffer.from(text, 'base64')).toString()) as [string, string][]
  return pairs.map(([key, value]) => ({ key: Buffer.from(key), value: Buffer.from(value) }))
}
