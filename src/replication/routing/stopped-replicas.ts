import { z } from 'zod'
import { brokerId, groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Heartbeats } from '../hosting/heartbeats.ts'
import type { Registry } from '../hosting/registry.ts'
import type { CallTable } from './call-table.ts'
import { jsonCodec, type Call } from './call.ts'

const REPEAT_MS = 1_000

interface Notice {
  readonly broker: BrokerId
  readonly groups: readonly GroupId[]
}

interface Parts {
  readonly registry: Registry
  readonly heartbeats: Heartbeats
  readonly calls: CallTable
  readonly clock: Clock
}

/**
 * Tells the other brokers which replicas have stopped here. Heartbeats cover a whole broker, so the followers of such a replica
 * would otherwise never elect another leader. A broker without stopped replicas sends nothing.
 */
export class StoppedReplicas {
  readonly #parts: Parts
  readonly #call: Call<Notice, true>
  readonly #ticker: Ticker

  constructor(parts: Parts) {
    const { registry, heartbeats, calls, clock } = parts
    this.#parts = parts
    this.#ticker = new Ticker(clock, REPEAT_MS, () => this.#announce())
    this.#call = calls.define<Notice, true>({
      name: 'stopped-replicas',
      request: jsonCodec(
        z.object({ broker: z.number().transform(brokerId), groups: z.array(z.number().transform(groupId)) }),
      ),
      effect: 'idempotent',
      run({ broker, groups }) {
        registry.setStopped(broker, groups)
        return true
      },
    })
    heartbeats.events.on('heartbeat', (from, isNewProcess) => {
      if (isNewProcess) registry.setStopped(from, [])
    })
  }

  /** Sets the full list of replicas that have stopped on this broker. */
  changed(groups: readonly GroupId[]): void {
    this.#parts.registry.setStopped(this.#parts.calls.self, groups)
    this.#ticker.intervalMs = REPEAT_MS
    this.#ticker.start(0)
  }

  stop(): void {
    this.#ticker.stop()
  }

  /** Sends all peers the list of stopped replicas. This repeats, for peers that restart, until all have received an empty list. */
  async #announce(): Promise<void> {
    const { registry, heartbeats, calls } = this.#parts
    const peers = [...(heartbeats.view?.peers.keys() ?? [])]
    const notice = { broker: calls.self, groups: registry.stoppedAt(calls.self) }
    const replies = await calls.askAll(peers, this.#call, notice, { timeoutMs: REPEAT_MS })
    const isOver = notice.groups.length + registry.stoppedAt(calls.self).length === 0
    if (isOver && replies.size === peers.length) this.#ticker.intervalMs = Infinity
  }
}
