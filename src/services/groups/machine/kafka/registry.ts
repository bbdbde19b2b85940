import { GROUP_LIMITS } from '../../port/settings.ts'
import type { ResultOf } from '../commands.ts'
import type { ShardState } from '../shard-state.ts'
import type { ConfigureCommand } from './commands.ts'
import { newKafkaGroup, type KafkaGroup } from './state.ts'

/** Tools can still see a group for this long after its last member has left, even if it has no offsets. */
const EMPTY_MS = 60_000

/** Creates and deletes the rows of Kafka's groups, for all protocols. A group that only stores offsets needs none. */
export class KafkaRegistry {
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  /** Finds or creates a Kafka group; undefined if the shard is full. The caller must add a member to a new one, or call `retire`. */
  findOrAdd(name: string): KafkaGroup | undefined {
    const { kafka } = this.#state
    if (!kafka.groups.has(name) && kafka.groups.size < GROUP_LIMITS.groupsPerShard)
      kafka.addGroup(newKafkaGroup(++this.#state.serial, name))
    return kafka.groups.get(name)
  }

  configure({ name, changes }: ConfigureCommand): ResultOf<'configureKafkaGroup'> {
    const { kafka, named } = this.#state
    const group = this.findOrAdd(name)
    if (group === undefined) {
      const detail = `Group '${name}' cannot be created, because its shard holds at most ${GROUP_LIMITS.groupsPerShard} groups.`
      return { error: 'too-many-groups', detail }
    }
    const entries = Object.entries({ ...group.settings, ...changes })
    group.settings = Object.fromEntries(entries.filter(([, value]) => value !== null))
    kafka.save(group)
    kafka.removeIfUnused(name, named)
    return {}
  }

  /** Schedules the removal of a group whose last member has left. It is kept if it still has offsets or settings by then. */
  retire(group: KafkaGroup): void {
    group.dueAt = this.#state.now + EMPTY_MS
    this.#state.kafka.save(group)
    // The offsets age from now on. A consumer of a quiet topic may have committed nothing for weeks.
    for (const each of this.#state.groupsNamed(group.name)) this.#state.markUsed(each)
  }
}
