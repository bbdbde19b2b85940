import type { DevBroker } from '../../test/support/dev-cluster.ts'

/** Reads one value from `/metrics`. NaN if it is missing. */
export async function metric({ url }: Pick<DevBroker, 'url'>, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text()
  return Number(new RegExp(`^${name} (.+)$`, 'm').exec(text)?.[1] ?? NaN)
}

/** How many partitions these brokers lead, by their own count. */
export async function ledBy(brokers: readonly Pick<DevBroker, 'url'>[]): Promise<number> {
  const counts = await Promise.all(brokers.map((broker) => metric(broker, 'synod_leaders')))
  return counts.reduce((sum, count) => sum + count, 0)
}

/** The messages that these brokers have sent to other brokers, on all lanes. */
export async function framesSent(brokers: readonly Pick<DevBroker, 'url'>[]): Promise<number> {
  const texts = await Promise.all(brokers.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()))
  const counts = texts.join('\n').matchAll(/^synod_lane_\w+_frames_sent_total (.+)$/gm)
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0)
}
