import type { LevelRange } from '../../base/feature-level.ts'
import type { BrokerConfig } from '../config/config.ts'
import { Metadata } from '../../services/metadata/machine/metadata.ts'
import { SynodError } from '../../base/errors.ts'
import {
  PeerSilent,
  PeerUnreachable,
  type Hello,
  type PeerAddress,
} from '../../replication/transport/transport.ts'
import type { BrokerId, StoreId } from '../../base/ids.ts'
import type { StoredGroup } from '../../replication/hosting/group-kind.ts'

/** Asks the broker at this address for its identity. Errors: `PeerUnreachable` if it does not respond. */
export type AskHello = (address: PeerAddress) => Promise<Hello>

/** How often to try to reach a broker before counting it as dead, because it may be starting right now. */
const ATTEMPTS_MAX = 3

/** The addresses of all other brokers, from both the metadata and the seeds, because brokers may have moved. */
export function peerAddresses(
  metadata: Metadata,
  { brokerId, seeds }: Pick<BrokerConfig, 'brokerId' | 'seeds'>,
): readonly PeerAddress[] {
  const members = metadata
    .brokers()
    .map(({ id, internalHost: host, internalPort: port }) => ({ id, host, port }))
  const others = [...members, ...seeds].filter(({ id }) => id !== brokerId)
  return [...new Map(others.map(({ host, port }) => [`${host}:${port}`, { host, port }])).values()]
}

/**
 * Finds the brokers of the cluster that respond at these addresses. A broker counts as dead only if no connection can
 * be made. A silent listener may be a paused broker whose acknowledged writes would be lost.
 * Error: 'would-lose-quorum'.
 */
export async function respondingBrokers(
  addresses: readonly PeerAddress[],
  clusterId: string,
  askHello: AskHello,
  pause: () => Promise<void>,
): Promise<ReadonlyMap<BrokerId, StoreId>> {
  const answers = await Promise.all(addresses.map((address) => helloFrom(address, askHello, pause)))
  return new Map(
    answers.flatMap((hello) =>
      hello?.clusterId === clusterId ? [[hello.brokerId, hello.storeId as StoreId]] : [],
    ),
  )
}

async function helloFrom(
  address: PeerAddress,
  askHello: AskHello,
  pause: () => Promise<void>,
): Promise<Hello | undefined> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    if (attempt > 1) await pause()
    try {
      return await askHello(address)
    } catch (error) {
      if (error instanceof PeerUnreachable && !(error instanceof PeerSilent)) continue
      throw new SynodError(
        'would-lose-quorum',
        `A process is listening at ${address.host}:${address.port}. ${(error as Error).message}`,
        {
          hint: 'It may be a broker that is only paused, or has another cluster secret. Repair it or stop it, then retry.',
          cause: error,
        },
      )
    }
  }
  return undefined
}

/**
 * Asks the peers whether an unsafe recovery has declared this store lost. A peer that reaches a controller knows of every recovery, so
 * once it has replied, this broker stops waiting for peers that are down.
 */
export function isGivenUp(
  store: StoreId,
  addresses: readonly PeerAddress[],
  askHello: AskHello,
): Promise<boolean> {
  return new Promise((resolve) => {
    const ask = async (address: PeerAddress) => {
      const hello = await askHello(address).catch(() => undefined)
      if (hello?.givenUp?.includes(store) === true) resolve(true)
      else if (hello?.hasController === true) resolve(false)
    }
    void Promise.all(addresses.map(ask)).then(() => resolve(false))
  })
}

/** Rebuilds the metadata from its stored log, including entries that may not be chosen, up to the end or the first damaged entry. */
export function heldMetadata({ rows, applied, recovered }: StoredGroup, levels: LevelRange): Metadata {
  const metadata = new Metadata(levels)
  metadata.restore(rows, applied)
  for (const [index, entry] of recovered.tail.entries()) {
    if (entry.slot !== applied.slot + index + 1) break
    metadata.apply(entry)
  }
  return metadata
}
