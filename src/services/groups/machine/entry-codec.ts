// An entry is: shard time u64, the leader's wall time u64, then one line of JSON for each command.
import { asBuffer, readU64, writeU64 } from '../../../base/codec/bytes.ts'
import { unknownFeature } from '../../../base/feature-level.ts'
import { isCommandKind } from './command-checks.ts'
import type { ShardCommand } from './commands.ts'

const HEADER_BYTES = 16
const EMPTY_HEADER = '\0'.repeat(HEADER_BYTES)
const NEWLINE = 0x0a

/** Both times are 0 until `stampEntry` sets them. */
export function encodeCommands(commands: readonly ShardCommand[]): Buffer {
  let text = EMPTY_HEADER
  for (const command of commands) text += `${JSON.stringify(command)}\n`
  return Buffer.from(text)
}

/** Writes the shard time and the epoch time in place, in whole milliseconds. */
export function stampEntry(body: Uint8Array, at: number, wallMs: number): void {
  writeU64(asBuffer(body), Math.floor(at), 0)
  writeU64(asBuffer(body), Math.max(0, Math.floor(wallMs)), 8)
}

/** One entry with all commands in order, and with the times of the first body. */
export function joinEntries(bodies: readonly Uint8Array[]): Buffer {
  return Buffer.concat(bodies.map((body, index) => (index === 0 ? body : body.subarray(HEADER_BYTES))))
}

export function commandCount(body: Uint8Array): number {
  let count = 0
  for (let at = body.indexOf(NEWLINE, HEADER_BYTES); at >= 0; at = body.indexOf(NEWLINE, at + 1)) count++
  return count
}

/** Checks only the kinds of the commands. Throws `IncompatibleVersionError` if this version cannot have written the entry. */
export function decodeEntry(body: Uint8Array): { at: number; wallMs: number; commands: ShardCommand[] } {
  const bytes = asBuffer(body)
  const lines = bytes.toString('utf8', HEADER_BYTES).split('\n')
  if (bytes.length < HEADER_BYTES || lines.pop() !== '') throw unknownFormat()
  return { at: readU64(bytes, 0), wallMs: readU64(bytes, 8), commands: lines.map(decodeCommand) }
}

function decodeCommand(line: string): ShardCommand {
  let command: { kind?: unknown } | null
  try {
    command = JSON.parse(line) as typeof command
  } catch {
    throw unknownFormat()
  }
  if (typeof command?.kind !== 'string') throw unknownFormat()
  if (!isCommandKind(command.kind)) throw unknownFeature(`the consumer group command '${command.kind}'`)
  return command as ShardCommand
}

function unknownFormat(): Error {
  return unknownFeature('a newer format of consumer group commands')
}
