import type { Socket } from 'node:net'
import type { RunningBroker } from '../../broker/broker.ts'
import { REPORT_MS, SILENT_MS, type ToBroker, type ToSupervisor } from './messages.ts'

/** A broker's end of the channel to the `SharedPort` of its machine. */
export class SupervisorLink {
  readonly sharedPort: number
  #reason: string | undefined
  #repliedAtMs = -Infinity

  constructor(sharedPort: number) {
    this.sharedPort = sharedPort
  }

  /** Why some process of the machine is not ready. */
  whyNotReady(): string | undefined {
    const isSilent = performance.now() - this.#repliedAtMs > SILENT_MS
    return isSilent ? 'The supervisor of this machine’s processes does not respond.' : this.#reason
  }

  /** Starts to report the broker's state, and to take connections. */
  serve(broker: Pick<RunningBroker, 'ports' | 'adopt'>): void {
    const report = (): void => send({ kind: 'report', reason: broker.ports.cluster.health().reason })
    process.on('message', (message: ToBroker, socket) => {
      if (message.kind === 'connection') {
        // The socket is missing if it failed during the handover. It then counts as taken, so that it is not offered again.
        const isTaken = socket === undefined || broker.adopt(socket as Socket)
        return send({ kind: 'receipt', isTaken })
      }
      this.#reason = message.reason
      this.#repliedAtMs = performance.now()
      setTimeout(report, REPORT_MS).unref()
    })
    report()
  }
}

function send(message: ToSupervisor): void {
  // Sending fails only if the supervisor has ended. The broker then stops, because its standard input closes.
  process.send?.(message, undefined, {}, () => {})
}
