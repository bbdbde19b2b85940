// An entry is: shard time u64, the leader's wall time u64, then one line of JSON for each command.
import { jsonFieldsOf } from '../../base/json.ts'
import { asBuffer, readU64, writeU64 } from '../../base/codec/bytes.ts'
import { unknownFeature } from '../../base/feature-level.ts'

const HEADER_BYTES = 16
const EMPTY_HEADER = '\0'.repeat(HEADER_BYTES)

export interface CommandEntry<Command> {
  readonly at: number
  readonly wallMs: number
  readonly commands: Command[]
}

/** Encodes commands as an entry body. The shard time and the wall time in its header are 0 until `stampEntry` sets them. */
export function writeCommands(commands: readonly { readonly kind: string }[]): Buffer {
  let text = EMPTY_HEADER
  for (const command of commands) text += `${JSON.stringify(command)}\n`
  return Buffer.from(text)
}

/** Writes the shard time and the epoch time in place, in whole milliseconds. */
export function stampEntry(body: Uint8Array, at: number, wallMs: number): void {
  writeU64(asBuffer(body), Math.floor(at), 0)
  writeU64(asBuffer(body), Math.max(0, Math.floor(wallMs)), 8)
}

/** Merges entry bodies into one, with all commands in order and with the timestamps of the first body. */
export function joinEntries(bodies: readonly Uint8Array[]): Buffer {
  return Buffer.concat(bodies.map((body, index) => (index === 0 ? body : body.subarray(HEADER_BYTES))))
}

export function commandCountOf(body: Uint8Array): number {
  return asBuffer(body).toString('latin1', HEADER_BYTES).split('\n').length - 1
}

/**
 * Decodes an entry body, and checks only the kinds of its commands. Throws `IncompatibleVersionError` if this version cannot have written
 * the entry. `subject` names the state machine in that error.
 */
export function readCommands<Command>(
  body: Uint8Array,
  subject: string,
  isKnown: (kind: string) => boolean,
): CommandEntry<Command> {
  const bytes = asBuffer(body)
  const lines = bytes.toString('utf8', HEADER_BYTES).split('\n')
  if (bytes.length < HEADER_BYTES || lines.pop() !== '') throw unknownFormat(subject)
  const commands = lines.map((line) => {
    const command = jsonFieldsOf(line)
    if (typeof command.kind !== 'string') throw unknownFormat(subject)
    if (!isKnown(command.kind)) throw unknownFeature(`the ${subject} command '${command.kind}'`)
    return command as Command
  })
  return { at: readU64(bytes, 0), wallMs: readU64(bytes, 8), commands }
}

function unknownFormat(subject: string): Error {
  return unknownFeature(`a newer format of ${subject} commands`)
}
