import type { z } from '@hono/zod-openapi'

import type { GroupInfo, GroupStatus, GroupSummary } from '../../../services/groups/port/status.ts'
import type { Topic } from '../../../base/topic.ts'
import { recordIdText } from '../records/group-fields.ts'
import { timeText } from '../records/timestamp.ts'
import type { groupInfoSchema, groupStatusSchema, groupSummarySchema } from '../routes/group-status.ts'

export function groupInfoJson(topic: Topic, group: GroupInfo): z.infer<typeof groupInfoSchema> {
  return { ...definitionJson(topic.name, group), positions: [...group.positions] }
}

export function groupSummaryJson(group: GroupSummary): z.infer<typeof groupSummarySchema> {
  const { name, topic, mode, paused, members } = group
  return { name, topic, mode, paused, members, ...progressJson(group) }
}

export function groupStatusJson(group: GroupStatus): z.infer<typeof groupStatusSchema> {
  return {
    ...definitionJson(group.topic, group),
    ...progressJson(group),
    coordinator: String(group.coordinator),
    open: group.open,
    lost: group.lost,
    members: group.members.map(({ member, partitions, leased, heardMs }) => ({
      member,
      partitions: [...partitions],
      leased,
      heardMs: Math.round(heardMs),
    })),
    partitions: group.partitions.map(({ oldestAtMs, ...partition }) => ({
      ...partition,
      oldestAt: oldestAtMs === undefined ? undefined : timeText(oldestAtMs),
    })),
  }
}

function definitionJson(topic: string, { name, id, mode, config, paused }: Omit<GroupInfo, 'positions'>) {
  return { name, topic, id: String(id), mode, config, paused }
}

function progressJson(group: Omit<GroupSummary, 'members'>) {
  const { lag, lagMs, parked, unknownPartitions, stuckPartitions, fetches, blockedBy, rates, usedAtMs } =
    group
  const { verdict, leased, waiting, longestRunning: longest } = group
  return {
    verdict,
    lag,
    lagMs,
    leased,
    waiting,
    parked,
    longestRunning: longest && {
      record: recordIdText(longest),
      runningMs: longest.runningMs,
      holder: longest.holder,
    },
    unknownPartitions,
    stuckPartitions,
    fetches,
    blockedBy,
    rates,
    usedAt: timeText(usedAtMs),
  }
}
