import {
  readCommands,
  writeCommands,
  type CommandEntry,
} from '../../../replication/shards/command-entries.ts'
import { isCommandKind } from './command-checks.ts'
import type { ShardCommand } from './commands.ts'

export function encodeCommands(commands: readonly ShardCommand[]): Buffer {
  return writeCommands(commands)
}

export function decodeEntry(body: Uint8Array): CommandEntry<ShardCommand> {
  return readCommands(body, 'consumer group', isCommandKind)
}
