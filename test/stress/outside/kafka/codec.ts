import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WireReader, WireWriter } from '../../../../src/api/kafka/wire/cursors.ts'
import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import { MessageCodec } from '../../../../src/api/kafka/wire/messages.ts'
import { messageKinds, randomMessage, type MessageKind } from '../../../api/kafka/wire/random-messages.ts'
import { Random } from '../../../support/random.ts'
import type { CheckOutcome } from '../prepare.ts'
import { java } from './java.ts'
import { Program } from './program.ts'

const RANDOM_MESSAGES = 4

/** Kafka's own classes read each layout, with its defaults and with random values, and must write the same bytes. */
export async function checkKafkaCodec(): Promise<CheckOutcome> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  try {
    const random = new Random(1)
    const kinds = [...messageKinds()]
    const cases = kinds.flatMap((kind) =>
      [{}, ...Array.from({ length: RANDOM_MESSAGES }, () => randomMessage(random, kind))].map((message) => ({
        kind,
        hex: hexOf(kind, message),
      })),
    )
    const echo = new Program(java('Echo', []), folder)
    for (const { kind, hex } of cases)
      echo.write(`${LAYOUTS[kind.name].key} ${kind.version} ${kind.side} ${hex}\n`)
    await echo.finish()
    for (const [index, { kind, hex }] of cases.entries()) {
      assert.equal(echo.lines[index], hex, `Kafka writes ${JSON.stringify(kind)} differently.`)
      const read = bodyOf(kind).read(new WireReader(Buffer.from(hex, 'hex'), Infinity))
      assert.equal(hexOf(kind, read), hex, `Synod reads ${JSON.stringify(kind)} differently.`)
    }
    return {
      kind: 'passed',
      sentence: `${cases.length} messages of ${kinds.length} layouts came back from Kafka's classes as the same bytes`,
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const bodyOf = ({ name, side, version }: MessageKind) => MessageCodec.of(name, side, version).body

function hexOf(kind: MessageKind, message: unknown): string {
  const writer = new WireWriter()
  bodyOf(kind).write(writer, message)
  return Buffer.concat(writer.end()).toString('hex')
}
