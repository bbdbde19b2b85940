import { permits, type Requirement, type Target } from '../../../services/access/requirements.ts'
import type { KafkaGroupSummary } from '../../../services/groups/port/kafka.ts'
import type { Caller } from '../../service/caller.ts'

/** The bits of Kafka's ACL operations. User interfaces hide actions whose bit is not set. */
const BIT = {
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  describeConfigs: 10,
  alterConfigs: 11,
}

const NEEDS = {
  topic: {
    read: 'read',
    write: 'produce',
    create: 'manage',
    delete: 'manage',
    alter: 'manage',
    describe: 'see-topic',
    describeConfigs: 'see-topic',
    alterConfigs: 'manage',
  },
  cluster: { create: 'admin', alter: 'operate', describe: 'observe', describeConfigs: 'observe' },
} satisfies Record<string, Partial<Record<keyof typeof BIT, Requirement>>>

/** The operations that the caller may perform on a resource, for the fields named `authorizedOperations`. */
export function authorizedOperations(
  { principal }: Caller,
  resource: keyof typeof NEEDS,
  target: Target = {},
): number {
  let bits = 0
  for (const [operation, requirement] of Object.entries(NEEDS[resource]))
    if (permits(principal.grants, requirement, target)) bits |= 1 << BIT[operation as keyof typeof BIT]
  return bits
}

/** The `authorizedOperations` bitmask for a group that the caller may see. Deleting it needs `manage` on each of its topics. */
export function groupOperations(
  { principal: { grants } }: Caller,
  { name, groups }: Pick<KafkaGroupSummary, 'name' | 'groups'>,
): number {
  const mayJoin = permits(grants, 'join', { group: name })
  const mayManage =
    groups.length === 0 ? mayJoin : groups.every(({ topic }) => permits(grants, 'manage', { topic }))
  return (
    (1 << BIT.describe) |
    (1 << BIT.describeConfigs) |
    (mayJoin ? 1 << BIT.read : 0) |
    (mayManage ? (1 << BIT.delete) | (1 << BIT.alterConfigs) : 0)
  )
}
