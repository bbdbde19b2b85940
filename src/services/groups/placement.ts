// Which shard keeps a group. See "Placement" in DESIGN.md. No result may ever change, because groups would get lost.
import { crc32 } from 'node:zlib'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { Topic } from '../../base/topic.ts'
import type { ShardLeadership } from './coordinator/leadership.ts'
import { KAFKA_GROUPS_LEVEL } from './port/kafka.ts'

/** Marks an internal topic that was created at level 3 or later. No record is keyed in it, so the setting is free for that. */
export const PLACED_BY_NAME = { partitioner: 'murmur2' } as const

export function isPlacedByName(shardTopic: Topic): boolean {
  return shardTopic.config.partitioner === PLACED_BY_NAME.partitioner
}

export function shardIndex(name: string, shardCount: number): number {
  return crc32(name) % shardCount
}

/** Where groups were created at feature level 2. */
export function formerShardIndex(topicId: string, name: string, shardCount: number): number {
  return crc32(`${topicId}/${name}`) % shardCount
}

/** The groups of a shard whose names belong to another one. Null while the shard is at level 2, and still takes new ones. */
export async function strayGroups(leadership: ShardLeadership, index: number, shardCount: number) {
  const { machine } = leadership
  await leadership.confirm()
  if (machine.level < KAFKA_GROUPS_LEVEL) return null
  const strays = machine.groups().filter(({ name }) => shardIndex(name, shardCount) !== index)
  return strays.map(({ topicId, name }) => `${topicId}/${name}`)
}

/** Finds the groups that are still where level 2 has put them. They only get fewer, so an absence is remembered permanently. */
export class FormerPlaces {
  readonly #ask: (shard: number) => ReturnType<typeof strayGroups>
  readonly #shards = new Map<number, { strays: ReadonlySet<string> | undefined; refresh(): Promise<void> }>()

  constructor(ask: (shard: number) => ReturnType<typeof strayGroups>) {
    this.#ask = ask
  }

  async has(index: number, topicId: string, name: string): Promise<boolean> {
    if (!this.#shards.has(index)) {
      const refresh = sharedRun(async () => {
        const strays = await this.#ask(index)
        if (strays !== null) this.#shards.get(index)!.strays = new Set(strays)
      })
      this.#shards.set(index, { strays: undefined, refresh })
    }
    const shard = this.#shards.get(index)!
    const mayHave = () => shard.strays?.has(`${topicId}/${name}`) ?? true
    if (mayHave()) await shard.refresh()
    return mayHave()
  }
}
