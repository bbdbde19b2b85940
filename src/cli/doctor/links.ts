import type { BrokerView } from './views.ts'
import { problem, type Finding } from './finding.ts'

const FIREWALL =
  'Check the firewall and the route between their internal ports, and that they use the same cluster secret.'
const MTU =
  'Compare the MTU of both machines with that of the tunnels and routers between them, and let ICMP "fragmentation needed" pass.'

/** Whether the broker is known to send heartbeats. Only then does its silence at another broker point to the link. */
export function isSending({ id, report }: BrokerView, brokers: readonly BrokerView[]): boolean {
  return (
    report !== undefined ||
    brokers.some((other) => other.id !== id && other.report?.unheard.includes(id) === false)
  )
}

/** Compares what the brokers hear of each other, and names each link that fails, with its direction. */
export function* checkLinks(all: readonly BrokerView[]): Generator<Finding> {
  const brokers = all.filter((broker) => isSending(broker, all))
  const isLost = (from: BrokerView, to: BrokerView) => to.report?.unheard.includes(from.id) === true
  const isCutOff = (one: BrokerView) =>
    brokers.length > 2 &&
    brokers.every((other) => other === one || (isLost(one, other) && isLost(other, one)))
  for (const { id } of brokers.filter(isCutOff))
    yield problem('network', `Broker ${id} runs, but is cut off from all other brokers.`, FIREWALL)
  const connected = brokers.filter((broker) => !isCutOff(broker))
  for (const [at, one] of connected.entries()) {
    for (const other of connected.slice(at + 1)) {
      const directions = [[one, other] as const, [other, one] as const]
      const failures = [
        [isLost, 'is down', FIREWALL],
        [probed('drops-large'), 'drops large packets: small messages arrive, and 16 KiB do not', MTU],
        [probed('no-response'), 'carries heartbeats, but no requests: it may drop large packets', MTU],
      ] as const
      for (const [fails, text, todo] of failures) {
        const [first, second] = directions.filter(([from, to]) => fails(from, to))
        if (first === undefined) continue
        const link =
          second === undefined
            ? `from broker ${first[0].id} to broker ${first[1].id}`
            : `between brokers ${one.id} and ${other.id}, in both directions,`
        yield problem('network', `The link ${link} ${text}.`, todo)
      }
    }
  }
}

function probed(wanted: string) {
  return (from: BrokerView, to: BrokerView): boolean =>
    from.failedProbes?.some(({ peer, outcome }) => peer === to.id && outcome === wanted) === true
}
