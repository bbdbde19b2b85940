import { setTimeout as pause } from 'node:timers/promises'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { recordsIn } from '../../../api/kafka/support/record-batches.ts'
import { firstOffset } from '../load/first-offsets.ts'
import { Reader } from '../load/readers.ts'
import { KafkaLink, RETRIED } from '../../../api/kafka/support/link.ts'
import { kafkaLogin } from '../credentials.ts'

const READ_COMMITTED = 1
const RETRY_MS = 200

/** Fetches all partitions from one broker. */
export class KafkaReader extends Reader {
  protected async run(): Promise<void> {
    const { topic, kafkaAddress } = this.options
    const link = new KafkaLink([kafkaAddress!], 0, kafkaLogin())
    this.seek()
    while (!this.isStopped) {
      const partitions = [...this.positions].map(([partition, fetchOffset]) => ({
        partition,
        fetchOffset,
        partitionMaxBytes: 256 * 1024,
      }))
      const request = {
        maxWaitMs: 500,
        minBytes: 1,
        isolationLevel: READ_COMMITTED,
        topics: [{ topic, partitions }],
      }
      const response = await link.call('Fetch', request, 12)
      if (this.isStopped) break
      const parts = response?.responses[0]?.partitions ?? []
      for (const { partitionIndex: partition, errorCode, records } of parts) {
        const from = this.positions.get(partition)!
        if (errorCode === KAFKA_ERROR.OFFSET_OUT_OF_RANGE) await this.#skip(partition, from)
        else if (errorCode !== 0 && !RETRIED.includes(errorCode))
          this.options.unexpected(`${this.name}: error ${errorCode} at ${partition}@${from}.`)
        const fetched = recordsIn(records).filter(({ offset }) => offset >= from)
        this.given(
          fetched
            .filter(({ isControl }) => !isControl)
            .map(({ offset, value }) => ({ partition, offset, text: String(value) })),
        )
        if (fetched.length > 0) this.positions.set(partition, fetched.at(-1)!.offset + 1)
      }
      if (parts.every(({ errorCode }) => errorCode !== 0)) await pause(RETRY_MS)
    }
    link.close()
  }

  /** Only a trim explains the error. After any other cause, a real consumer would lose its position. */
  async #skip(partition: number, from: number): Promise<void> {
    const { url, topic } = this.options
    // A broker that is behind gets the error from the leader, before its own replica knows of the trim.
    const logStart = await firstOffset(url, topic, partition, '?consistency=linearizable').catch(
      () => undefined,
    )
    if (logStart === undefined) return
    if (logStart <= from)
      return this.options.unexpected(
        `${this.name}: ${partition}@${from} is out of range, but the log begins at ${logStart}.`,
      )
    this.skipTo(partition, logStart)
    this.seek()
  }
}
