// The offsets and append times of a packed sparse batch. Plain rows would take more space than its compressed records.
import { readUint53, requireForm, writeInt53 } from './record-codec.ts'

/** The offset and the append time of one record. */
export const SPARSE_ROW_BYTES = 16

/**
 * Encodes rows as runs. A run has three varints: its number of records, and by how much each one's offset and time exceed those of the
 * record before it. A time can step back after a wrong clock, so the first number is doubled, and its lowest bit is the sign of the last.
 */
export function packRows(rows: Buffer): Buffer {
  const runs: [count: number, offsetStep: number, timeStep: number][] = []
  for (let [at, lastOffset, lastMs] = [0, 0, 0]; at < rows.length; at += SPARSE_ROW_BYTES) {
    const [offset, timeMs] = [readUint53(rows, at), readUint53(rows, at + 8)]
    const run = runs.at(-1)
    if (run?.[1] === offset - lastOffset && run[2] === timeMs - lastMs) run[0]++
    else runs.push([1, offset - lastOffset, timeMs - lastMs])
    ;[lastOffset, lastMs] = [offset, timeMs]
  }
  return Buffer.from(
    runs.flatMap(([count, offsetStep, timeStep]) =>
      [2 * count + Number(timeStep < 0), offsetStep, Math.abs(timeStep)].flatMap(varint),
    ),
  )
}

/** Throws `MalformedBatchError`. */
export function unpackRows(runs: Buffer, recordCount: number): Buffer {
  const rows = Buffer.allocUnsafe(recordCount * SPARSE_ROW_BYTES)
  let [from, to, offset, timeMs] = [0, 0, 0, 0]
  const next = (): number => {
    for (let [value, scale] = [0, 1]; ; scale *= 128) {
      requireForm(from < runs.length, 'The rows of a batch end in a number.')
      const byte = runs[from++]!
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }
  while (from < runs.length) {
    const [head, offsetStep, timeStep] = [next(), next(), next()]
    for (let left = Math.floor(head / 2); left > 0; left--) {
      offset += offsetStep
      timeMs += head % 2 === 0 ? timeStep : -timeStep
      const isValid = Number.isSafeInteger(offset) && Number.isSafeInteger(timeMs) && timeMs >= 0
      requireForm(isValid && to < rows.length, 'A batch has an invalid row.')
      to = writeInt53(rows, timeMs, writeInt53(rows, offset, to))
    }
  }
  requireForm(to === rows.length, 'A batch has too few rows.')
  return rows
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))]
}
