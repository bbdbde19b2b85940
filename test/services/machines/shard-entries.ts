import { ENTRY_KIND } from '../../../src/replication/replica/state-machine.ts'
import { stampEntry, writeCommands } from '../../../src/replication/shards/command-entries.ts'
import type { Drafted } from './contract.ts'
import type { Draw } from './draw.ts'

/** The compiler notices a kind of command without a generator. */
export type CommandMakers<Command extends { readonly kind: string }> = {
  readonly [Kind in Command['kind']]: () => Omit<Extract<Command, { kind: Kind }>, 'kind'> | undefined
}

const STEPS_MS = [0, 0, 0, 1, 50, 400, 400, 3_000, 6_000, 40_000]

/** The generators of a shard's entries. Its time passes in steps of all sizes, its wall clock jumps, and some entries have two commands. */
export function shardGenerators(
  draw: Draw,
  machine: { readonly now: number },
  makers: Readonly<Record<string, () => object | undefined>>,
): Record<string, () => Drafted | undefined> {
  let wallMs = Date.UTC(2026, 0)
  const commandsOf = (kind: string) => {
    const fields = makers[kind]!()
    return fields === undefined ? [] : [draw.distorted({ kind, ...fields })]
  }
  const entryOf = (kind: string): Drafted | undefined => {
    const commands = commandsOf(kind)
    if (commands.length === 0) return undefined
    if (draw.chance(0.1))
      commands.push(...draw.pick([[commands[0]!], commandsOf(draw.pick(Object.keys(makers)))]))
    const stepMs = draw.chance(0.01) ? 8 * 86_400_000 : draw.pick(STEPS_MS)
    const at = machine.now + stepMs
    wallMs = draw.isWild() ? draw.pick([0, Date.UTC(2026, 0), Date.UTC(2200, 0)]) : wallMs + stepMs
    const body = writeCommands(commands)
    stampEntry(body, at, wallMs)
    return { kind: ENTRY_KIND.DATA, body, about: { at, commands } }
  }
  return Object.fromEntries(Object.keys(makers).map((kind) => [kind, () => entryOf(kind)]))
}
