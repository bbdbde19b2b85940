import { SynodError } from '../../errors.ts'
import type { Replica as ReplicaId } from '../../types/ids.ts'
import { PeerSilent, PeerUnreachable, type Hello, type PeerAddress } from '../../transport/transport.ts'

/** Retries, because a broker may be starting right now. */
const ATTEMPTS_MAX = 3
const PAUSE_MS = 1_000

/**
 * Finds the brokers of the cluster that respond at these addresses. A broker counts as dead only if no connection can
 * be made. A silent listener may be a paused broker whose acknowledged writes would be lost.
 * Error: 'would-lose-quorum'.
 */
export async function reachableVoters(
  addresses: readonly PeerAddress[],
  clusterId: string,
  askHello: (address: PeerAddress) => Promise<Hello>,
  pauseMs = PAUSE_MS,
): Promise<readonly ReplicaId[]> {
  const byName = new Map(addresses.map((address) => [`${address.host}:${address.port}`, address]))
  const answers = await Promise.all(
    Array.from(byName, ([name, address]) => helloFrom(name, pauseMs, () => askHello(address))),
  )
  const reachable = new Map<number, ReplicaId>()
  for (const hello of answers) {
    if (hello?.clusterId !== clusterId) continue
    reachable.set(hello.brokerId, { broker: hello.brokerId, store: hello.storeId as ReplicaId['store'] })
  }
  return [...reachable.values()]
}

async function helloFrom(
  name: string,
  pauseMs: number,
  ask: () => Promise<Hello>,
): Promise<Hello | undefined> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    if (attempt > 1) await new Promise((resolve) => setTimeout(resolve, pauseMs))
    try {
      return await ask()
    } catch (error) {
      if (error instanceof PeerUnreachable && !(error instanceof PeerSilent)) continue
      throw new SynodError(
        'would-lose-quorum',
        `A process is listening at ${name}. ${(error as Error).message}`,
        {
          hint: 'Run this command with all settings of the broker, including the cluster secret. If that process is not a broker of this cluster, stop it.',
          cause: error,
        },
      )
    }
  }
  return undefined
}
