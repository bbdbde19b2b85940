import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { createTopic } from '../../../system/api.ts'
import type { LinkFault } from '../../chaos/network/link.ts'
import type { CheckOutcome } from '../prepare.ts'
import { CLIENTS } from './clients.ts'
import { codeOfPage } from './manual.ts'
import { assertOnceInOrder, numbered, PARTITIONS, Scene } from './scene.ts'

const TOPIC = 'numbers'
const [NEAR, FAR] = [1, [2, 3]] as const
const ZONES = ['eu-1a', 'eu-1b', 'eu-1c']
const SHARE_MIN = 0.95
/** Makes the records much larger than the other traffic between brokers. */
const PADDING = ' '.repeat(4_000)

/** A consumer with the manual's `client.rack` reads a topic whose leaders are all in other zones. */
export function checkRack(client: 'java' | 'librdkafka'): Promise<CheckOutcome> {
  const play = async (scene: Scene): Promise<string> => {
    const config = { leaderDomains: ZONES.slice(1).join(), maxLagMs: 1_000 }
    await createTopic(scene.url, TOPIC, { partitions: PARTITIONS, config })
    const setting = codeOfPage('guides/kafka-networks.md', 'properties').trim()
    const words = CLIENTS[client]!('consume', scene.bootstrap, TOPIC)
    const consumer = scene.serve({
      name: 'consume',
      words: [...words, ...(client === 'java' ? ['--command-property', setting] : [setting])],
    })
    let count = 0
    /** Writes while the consumer follows, and waits until it has all records. */
    const flow = async (broker: number, batchCount: number): Promise<void> => {
      for (let batch = 0; batch < batchCount; batch++, await pause(10)) {
        const records = numbered(count, (count += 10)).map(({ key, text }) => ({ key, text: text + PADDING }))
        await scene.write(TOPIC, records, scene.cluster.urlOf(broker))
      }
      await scene.reaches(() => consumer.lines.length, count)
    }
    // The writes go through the near broker, which then acknowledges records before its own replicas have them.
    const nearShare = async (): Promise<number> => {
      const before = await bytesOf(scene)
      await flow(NEAR, 100)
      const after = await bytesOf(scene)
      const share = 1 - (after.far - before.far) / (after.all - before.all)
      assert.ok(share >= SHARE_MIN, `Only ${share} of the fetched bytes stayed in the zone.`)
      return share
    }
    const first = await nearShare()
    await scene.without(NEAR, () => flow(FAR[0], 10))
    await scene.until(nearShare)
    for (const fault of [{ delayMs: 1_500 }, { isCut: true }] satisfies LinkFault[]) {
      const repairs = await Promise.all(FAR.map((id) => scene.cluster.inject(id, NEAR, fault)))
      await flow(FAR[0], 10)
      for (const repair of repairs) await repair()
      await scene.until(nearShare)
    }
    assertOnceInOrder(
      consumer.lines.map((line) => line.trimEnd()),
      count,
    )
    return `${first.toFixed(3)} of the fetched bytes stayed in the zone; the consumer went on while the near broker was dead, late and cut off, and returned each time`
  }
  return Scene.run(play, {}, { isDirect: false, domains: ZONES })
}

/** The bytes that readers got from all brokers, and from the far ones. Those include all that they sent for a forwarded call. */
async function bytesOf({ cluster }: Scene): Promise<{ readonly all: number; readonly far: number }> {
  const sums = { all: 0, far: 0 }
  for (const id of cluster.ids) {
    const lines = (await (await fetch(`${cluster.urlOf(id)}/metrics`)).text()).split('\n')
    const valueOf = (name: string): number =>
      Number(
        lines
          .find((line) => line.startsWith(name))
          ?.split(' ')
          .at(-1) ?? 0,
      )
    const read = valueOf(`synod_read_bytes_total{topic="${TOPIC}"}`)
    sums.all += read
    if (id !== NEAR) sums.far += read + valueOf('synod_lane_fwd_bytes_sent_total')
  }
  return sums
}
