// The cluster's part in a pair of regions (src/cli/backup/standby/DESIGN.md).
import { z } from 'zod'
import { isInternalTopic, type Topic } from '../../../../base/topic.ts'
import { matchesPattern } from '../../../access/key-patterns.ts'
import { STANDBY_STATE } from '../../port/role.ts'
import { doneWith, rejectWith, type MetadataEvent } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'

const setRole = defineCommand({
  kind: 'setRole',
  effect: 'not-idempotent',
  needs: 'admin',
  fields: {
    revision: FIELD.whole.optional(),
    standby: STANDBY_STATE.optional(),
    closedTopics: z.array(z.string()).readonly().optional(),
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
