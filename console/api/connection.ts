import { signal } from '@preact/signals'
import { PREFIX } from './prefix.ts'
import { SERVED } from './served.ts'

const PROBE_MS = 1_500
const RETRY_MS = 1_000

type Broker = (typeof SERVED.brokers)[number]

/** The broker that served the page. Only this broker accepts the login cookie. */
export const HOME: Broker = { id: SERVED.broker, url: location.origin + PREFIX }
const BROKERS = [HOME, ...SERVED.brokers.filter(({ id }) => id !== HOME.id)]

/** The broker that gets all requests and the socket. */
export const currentBroker = signal(HOME)
/** True while no broker responds. */
export const isOffline = signal(false)
export const isVisible = signal(!document.hidden)
document.addEventListener('visibilitychange', () => (isVisible.value = !document.hidden))

let search: Promise<void> | undefined
let retry: number | undefined

/** Call this when the current broker fails. It picks the best broker, and keeps trying to return to the one that served the page. */
export function findBroker(): Promise<void> {
  return (search ??= pickBroker().then((broker) => {
    search = undefined
    isOffline.value = broker === undefined
    if (broker !== undefined) currentBroker.value = broker
    clearTimeout(retry)
    if (broker !== HOME) retry = setTimeout(() => void findBroker(), RETRY_MS)
  }))
}

/** Prefers a ready broker to one that merely responds. It tries the page's own broker first, then the current one, then the rest. */
async function pickBroker(): Promise<Broker | undefined> {
  const responding = new Set<Broker>()
  const ifReady = async (broker: Broker): Promise<Broker> => {
    const { ok, headers } = await fetch(`${broker.url}/readyz`, { signal: AbortSignal.timeout(PROBE_MS) })
    // Through a tunnel, a member's URL can lead to another cluster, which must get neither the token nor changes.
    if (broker !== HOME && headers.get('Synod-Cluster') !== SERVED.cluster)
      throw new Error('This is another cluster.')
    // Check for the broker's own header, because a proxy responds even if the broker behind it is down.
    if (headers.has('Synod-Broker')) responding.add(broker)
    if (!ok) throw new Error('The broker is not ready.')
    return broker
  }
  const preferred = [...new Set([HOME, currentBroker.peek()])]
  for (const candidates of [...preferred.map((broker) => [broker]), BROKERS]) {
    const untried = candidates === BROKERS ? BROKERS.filter((each) => !preferred.includes(each)) : candidates
    const ready = await Promise.any(untried.map(ifReady)).catch(() => undefined)
    if (ready !== undefined) return ready
  }
  return [currentBroker.peek(), ...BROKERS].find((broker) => responding.has(broker))
}
