import type { GroupId } from '../../../../base/ids.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import type { NamedLeader } from '../../port/named-leaders.ts'
import { JsonTable, numberBytes } from './json-table.ts'

interface LeaderRow extends NamedLeader {
  readonly group: GroupId
}

/** The named leaders. A partition has no row until a Kafka client asks for it. */
export class LeaderTable extends JsonTable<GroupId, LeaderRow> {
  constructor(stored: StoredState) {
    super(stored, { tag: 9, keyOf: ({ group }) => group, keyBytes: (group) => numberBytes(group, 4) })
  }

  /** These partitions get a new epoch when a client next asks for them. */
  forget(partitions: Iterable<{ readonly group: GroupId }>): void {
    for (const { group } of partitions) this.delete(group)
  }
}
