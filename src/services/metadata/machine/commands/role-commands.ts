// The cluster's part in a pair of regions (src/cli/backup/standby/DESIGN.md).
import { z } from 'zod'
import { isInternalTopic, type Topic } from '../../../../base/topic.ts'
import { matchesPattern } from '../../../access/key-patterns.ts'
import { doneWith, rejectWith, type MetadataEvent } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'

const { whole } = FIELD
const text = z.string()

const setRole = defineCommand({
  kind: 'setRole',
  effect: 'not-idempotent',
  needs: 'admin',
  fields: {
    revision: whole.optional(),
    standby: z
      .strictObject({
        series: text,
        backup: text,
        copiedMs: whole,
        outdatedCount: whole.optional(),
        follower: text.optional(),
        pinned: text.optional(),
      })
      .optional(),
    closedTopics: z.array(text).readonly().optional(),
  },
  apply({ revision: expected, standby, closedTopics }, tables) {
    const { revision = 0, closedTopics: closedBefore } = tables.cluster.role ?? {}
    if ((expected ?? revision) !== revision)
      return rejectWith({
        code: 'etag-mismatch',
        detail: 'The role of the cluster has changed meanwhile.',
        hint: 'Read it again, then retry.',
      })
    const role = {
      revision: revision + 1,
      ...(standby && { standby }),
      ...(closedTopics && { closedTopics }),
    }
    tables.cluster = { ...tables.cluster, role }
    return doneWith({}, (closedTopics ?? closedBefore) === undefined ? [] : closeAndOpen(tables))
  },
})

export const ROLE_COMMANDS = [setRole]

/** What a switch adds to a topic of this name. A topic that is created during the switch gets it too. */
export function switchFlagOf(name: string, { cluster }: Tables): Pick<Topic, 'isClosedForSwitch'> {
  const isChosen = cluster.role?.closedTopics?.some((pattern) => matchesPattern(pattern, name)) === true
  return isChosen && !isInternalTopic(name) ? { isClosedForSwitch: true } : {}
}

function closeAndOpen(tables: Tables): MetadataEvent[] {
  return [...tables.topics.all()].flatMap(({ isClosedForSwitch, ...before }) => {
    const flag = switchFlagOf(before.name, tables)
    if (flag.isClosedForSwitch === isClosedForSwitch) return []
    // The new revision outranks the seals of the partitions.
    const topic = { ...before, ...flag, revision: before.revision + 1 }
    tables.topics.put({ ...tables.topics.get(topic.name)!, topic })
    return { kind: 'topic-altered', topic }
  })
}
