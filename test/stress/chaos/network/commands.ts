import type { LinkFault } from './link.ts'

/** A proxy's public port, and the port on which its broker listens. */
export interface Gate {
  readonly id: number
  readonly port: number
  readonly targetPort: number
  /** The broker's certificate and key in PEM, if its port has TLS. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined
}

/** A command for the network thread, which replies with the command's number when it is done. */
export type NetworkCommand =
  | { readonly kind: 'open' | 'refuse'; readonly id: number }
  | {
      readonly kind: 'inject' | 'repair'
      readonly from: number
      readonly to: number
      /** Identifies the fault, so that a repair removes the right one. */
      readonly name: number
      readonly fault: LinkFault
    }

export interface NumberedCommand {
  readonly number: number
  readonly order: NetworkCommand
}

export interface Answer {
  readonly number: number
  /** Set if the command failed. */
  readonly error?: string | undefined
}
