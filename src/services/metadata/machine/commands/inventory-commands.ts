import { z } from 'zod'
import type { Inventory } from '../../port/inventory.ts'
import { doneWith, rejectWith, type MetadataApplied } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import { topicGone } from './topic-checks.ts'

/** A topic gets `guaranteed` bytes even if the cluster's are used up, so that one tenant cannot take the room of all others. */
const BYTES_MAX = { guaranteed: 2 * 1024, topic: 256 * 1024, cluster: 16 * 1024 * 1024 }
const STRING_OVERHEAD_BYTES = 24

const inventory = z.strictObject({ name: z.string(), paths: z.array(z.string()).readonly() })

const putTopicInventory = defineCommand({
  kind: 'putTopicInventory',
  effect: 'not-idempotent',
  needs: 'manage',
  fields: { name: z.string(), topicId: FIELD.topicId, inventory },
  apply: (command, tables) =>
    tables.topics.get(command.name)?.topic.id === command.topicId
      ? replace(command.name, command.inventory, tables)
      : rejectWith(topicGone(command.name)),
})

const putAccessInventory = defineCommand({
  kind: 'putAccessInventory',
  effect: 'not-idempotent',
  needs: 'admin',
  fields: { inventory },
  apply: (command, tables) => replace('', command.inventory, tables),
})

export const INVENTORY_COMMANDS = [putTopicInventory, putAccessInventory]

function replace(topic: string, given: Inventory, { inventories: table }: Tables): MetadataApplied {
  const before = table.get(topic)
  const others = before?.inventories.filter(({ name }) => name !== given.name) ?? []
  const inventories = given.paths.length === 0 ? others : [...others, given]
  const bytes = inventories
    .flatMap(({ name, paths }) => [name, ...paths])
    .reduce((sum, text) => sum + text.length + STRING_OVERHEAD_BYTES, 0)
  const addedBytes = bytes - (before?.bytes ?? 0)
  const fillsCluster = () =>
    [...table.values()].reduce((sum, each) => sum + each.bytes, addedBytes) > BYTES_MAX.cluster
  if (
    bytes > BYTES_MAX.topic ||
    (topic !== '' && bytes > BYTES_MAX.guaranteed && addedBytes > 0 && fillsCluster())
  )
    return rejectWith({
      code: 'invalid-config',
      detail: 'There is no room to remember what the file declares.',
      hint: 'Declare fewer entries, or delete the topics that are no longer used.',
    })
  if (inventories.length === 0) table.delete(topic)
  else table.put({ topic, inventories, bytes })
  return doneWith({})
}
