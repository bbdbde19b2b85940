import { CONDITIONS, type ConditionName } from '../../base/observability/health.ts'

/** The result of one check, with advice unless the check passed. */
export interface Finding {
  readonly about:
    | 'node'
    | 'settings'
    | 'folder'
    | 'disk'
    | 'ports'
    | 'clock'
    | 'access'
    | 'secrets'
    | 'cluster'
    | 'network'
    | 'topics'
    | 'archive'
    | 'groups'
  readonly level: 'ok' | 'warning' | 'problem'
  readonly sentence: string
  readonly todo?: string
}

type About = Finding['about']

const EXAMPLES_MAX = 3

export function ok(about: About, sentence: string): Finding {
  return { about, level: 'ok', sentence }
}

/** Something works but is degraded or at risk. */
export function warning(about: About, sentence: string, todo: string): Finding {
  return { about, level: 'warning', sentence, todo }
}

/** An unhealthy condition that a broker reports itself. A newer broker may name one that this version does not know. */
export function reported(about: About, broker: string, name: string, message: string): Finding {
  const { level, advice } = Object.hasOwn(CONDITIONS, name)
    ? CONDITIONS[name as ConditionName]
    : ({ level: 'warning', advice: "See that broker's log." } as const)
  return { about, level, sentence: `Broker ${broker} reports: ${message}`, todo: advice }
}

/** Something does not work. */
export function problem(about: About, sentence: string, todo: string): Finding {
  return { about, level: 'problem', sentence, todo }
}

/** Names the first few partitions. */
export function examples(partitions: readonly { topic: string; partition: number }[]): string {
  const named = partitions.slice(0, EXAMPLES_MAX).map(({ topic, partition }) => `${topic}/${partition}`)
  return partitions.length > EXAMPLES_MAX ? `${named.join(', ')}, …` : named.join(', ')
}
