import { callJson } from './client/errors.ts'

export interface StopCheckJson {
  readonly safe: boolean
  readonly metadata: string
  readonly internalTopics: string
  readonly examples: readonly {
    readonly topic: string
    readonly partition: number
    readonly impact: string
    readonly replicaCount: number
  }[]
}

const TIMEOUT_MS = 10_000

export function checkStop(url: string, broker: number): Promise<StopCheckJson> {
  return callJson(url, `v1/brokers/${broker}/stop-check`, { timeoutMs: TIMEOUT_MS })
}

export function stopCheckText(
  broker: number,
  { safe, metadata, internalTopics, examples }: StopCheckJson,
): string {
  if (safe) return `Broker ${broker} can stop: no write depends on it.`
  const parts = [
    { name: 'the metadata', impact: metadata },
    { name: 'the internal topics', impact: internalTopics },
    ...examples.map(({ topic, partition, impact, replicaCount }) => ({
      name: `${topic}/${partition}${replicaCount < 3 ? ' (fewer than 3 replicas)' : ''}`,
      impact,
    })),
  ]
  const sentence = (start: string, impact: string): string[] => {
    const names = parts.filter((part) => part.impact === impact).map(({ name }) => name)
    return names.length === 0 ? [] : [`${start} ${names.join(', ')}.`]
  }
  return [
    `Broker ${broker} must not stop now.`,
    ...sentence('Too few replicas would be in sync for', 'stops'),
    ...sentence('No leader answers for', 'unknown'),
  ].join(' ')
}
