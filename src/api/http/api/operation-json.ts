import type { z } from '@hono/zod-openapi'

import { timeText } from '../records/timestamp.ts'
import type { Operation } from '../../../services/metadata/port/operation.ts'
import type { operationSchema } from './cluster-schemas.ts'

export function operationJson(operation: Operation): z.infer<typeof operationSchema> {
  const { id, subject, state, stepsDone, stepsTotal, startedAtMs, endedAtMs, problem } = operation
  return {
    id,
    kind: subject.kind,
    state,
    ...subjectJson(subject),
    stepsDone,
    stepsTotal,
    startedAt: timeText(startedAtMs),
    ...(endedAtMs === undefined ? {} : { endedAt: timeText(endedAtMs) }),
    problem,
  }
}

function subjectJson(subject: Operation['subject']): Partial<z.infer<typeof operationSchema>> {
  if (subject.kind === 'replace-store' || subject.kind === 'unsafe-recover')
    return { broker: String(subject.broker), store: subject.store }
  if (subject.kind !== 'move-replicas') return 'broker' in subject ? { broker: String(subject.broker) } : {}
  const { topic, partition, target } = subject
  return { topic, partition, replicas: target.map(String) }
}
