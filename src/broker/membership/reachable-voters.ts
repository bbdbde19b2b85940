import { SynodError } from '../../errors.ts'
import type { Replica as ReplicaId } from '../../types/ids.ts'
import { PeerSilent, PeerUnreachable, type Hello, type PeerAddress } from '../../transport/transport.ts'

/** A broker may be starting just now. */
const QUESTIONS_MAX = 3
const PAUSE_MS = 1_000

/**
 * Which brokers of the cluster answer at these addresses, and with which stores. Only where nobody listens they are taken for dead:
 * whoever does may be a broker that stands still and goes on, and what it has acknowledged would be lost. Error: 'would-lose-quorum'.
 */
export async function reachableVoters(
  addresses: readonly PeerAddress[],
  clusterId: string,
  askHello: (address: PeerAddress) => Promise<Hello>,
  pauseMs = PAUSE_MS,
): Promise<readonly ReplicaId[]> {
  const byName = new Map(addresses.map((address) => [`${address.host}:${address.port}`, address]))
  const answers = await Promise.all(
    Array.from(byName, ([name, address]) => answerOf(name, pauseMs, () => askHello(address))),
  )
  const living = new Map<number, ReplicaId>()
  for (const hello of answers) {
    if (hello?.clusterId !== clusterId) continue
    living.set(hello.brokerId, { broker: hello.brokerId, store: hello.storeId as ReplicaId['store'] })
  }
  return [...living.values()]
}

async function answerOf(
  name: string,
  pauseMs: number,
  ask: () => Promise<Hello>,
): Promise<Hello | undefined> {
  for (let question = 1; question <= QUESTIONS_MAX; question++) {
    if (question > 1) await new Promise((resolve) => setTimeout(resolve, pauseMs))
    try {
      return await ask()
    } catch (error) {
      if (error instanceof PeerUnreachable && !(error instanceof PeerSilent)) continue
      throw new SynodError('would-lose-quorum', `Somebody is alive at ${name}. ${(error as Error).message}`, {
        hint: 'Give this command all settings that the broker is started with, the cluster secret too. What is no broker of this cluster has to leave that address.',
        cause: error,
      })
    }
  }
  return undefined
}
