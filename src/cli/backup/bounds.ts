// Reads the bounds of partitions, with one request for many partitions of a topic.
import type { Schemas } from 'synod-client/internal/tools-api'
import { inParts } from '../../base/collections.ts'
import { COPY_BOUNDS_MAX } from '../../services/log/port/copy.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'

export type PartitionBounds = Schemas['CopyBounds']

/** A request that gives the id cannot reach an earlier or a later topic of the same name. */
export interface ExactTopic {
  readonly name: string
  readonly id: string
}

/** The bounds of the first `count` partitions. With `final`, the brokers first seal those of a closed topic. */
export function readTopicBounds(
  cluster: ClusterClient,
  topic: ExactTopic,
  count: number,
  options: { readonly final?: true } = {},
): Promise<PartitionBounds[]> {
  const partitions = Array.from({ length: count }, (_, partition) => String(partition))
  return askForBounds(cluster, topic, partitions, options)
}

/** Combines the lookups that the partitions of one topic begin at the same time. None of them joins a request that was already sent. */
export class BoundsReader {
  readonly #ask: (partitions: readonly string[]) => Promise<PartitionBounds[]>
  readonly #waiting: string[] = []
  #response: Promise<PartitionBounds[]> | undefined

  constructor(cluster: ClusterClient, topic: ExactTopic) {
    this.#ask = (partitions) => askForBounds(cluster, topic, partitions)
  }

  /** With the `history` of earlier bounds, the result says whether the log has grown from those. */
  async read(partition: number, history: string | undefined): Promise<PartitionBounds> {
    const index = this.#waiting.push(history === undefined ? `${partition}` : `${partition}@${history}`) - 1
    if (index === 0)
      this.#response = new Promise((resolve) =>
        setImmediate(() => resolve(this.#ask(this.#waiting.splice(0)))),
      )
    return (await this.#response!)[index]!
  }
}

async function askForBounds(
  { api }: ClusterClient,
  { name: topic, id: topicId }: ExactTopic,
  partitions: readonly string[],
  options: object = {},
): Promise<PartitionBounds[]> {
  const all: PartitionBounds[] = []
  for (const part of inParts(partitions, COPY_BOUNDS_MAX)) {
    const params = { path: { topic }, query: { topicId, partitions: part.join(), ...options } }
    all.push(...(await dataOf(api.GET('/v1/topics/{topic}/copy/bounds', { params }))).partitions)
  }
  return all
}
