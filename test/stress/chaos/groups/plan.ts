import type { CheckedGroup } from '../../../support/history/groups/operation.ts'

/** Nothing trims this topic, so each group must process every record. */
export const JOBS = 'jobs'
export const JOB_PARTITIONS = 4
export const LEASE_MS = 5_000

export interface GroupPlan extends CheckedGroup {
  readonly name: string
  readonly consumers: 'http' | 'session' | 'library'
  readonly hasSeeks?: boolean
  readonly deadLetterTopic?: string
  /** Consumers write the id of each job to this topic, where it must appear exactly once. */
  readonly outputTopic?: string
}

const QUEUE = { mode: 'queue', order: 'none', maxAttempts: 5 } as const
const ORDERED = { mode: 'ordered', order: 'none', maxAttempts: 4 } as const

export const PLANS: readonly GroupPlan[] = [
  { ...QUEUE, name: 'queue', consumers: 'http', hasSeeks: true },
  { ...QUEUE, name: 'keyed', consumers: 'http', order: 'key', deadLetterTopic: 'dead-jobs' },
  { ...ORDERED, name: 'borrowed', consumers: 'http', hasSeeks: true },
  { ...ORDERED, name: 'members', consumers: 'session', hasSeeks: true },
  { ...ORDERED, name: 'pipeline', consumers: 'session', maxAttempts: null, outputTopic: 'results' },
  { ...ORDERED, name: 'ts-ordered', consumers: 'library', maxAttempts: null, outputTopic: 'ordered-results' },
  { ...QUEUE, name: 'ts-queue', consumers: 'library', maxAttempts: null, outputTopic: 'queue-results' },
]

export function groupPath({ name }: GroupPlan): string {
  return `/v1/topics/${JOBS}/groups/${name}`
}

/** A `poison` job always fails. A `lethal` job kills each HTTP worker that begins it. */
export function jobText(number: number): string {
  if (number % 4_000 === 1_500) return `lethal ${number}`
  return `${number % 200 === 0 ? 'poison' : 'job'} ${number}`
}
