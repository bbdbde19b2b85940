import type { ProviderLogin } from '../../../services/access/issuers.ts'

/** The facts that a broker writes into its pages. A page needs them before any request, and without a login. */
export interface Served {
  readonly cluster: string
  readonly clusterName: string
  readonly broker: string
  readonly mode: 'on' | 'read-only' | 'off'
  /** All members, by ascending id. The page continues with one of them if its own broker fails. Empty in the mode 'off'. */
  readonly brokers: readonly { readonly id: string; readonly url: string }[]
  /** The issuers at which the console can log in. Empty in the mode 'off'. */
  readonly providers: readonly Provider[]
}

export interface Provider extends ProviderLogin {
  readonly name: string
  readonly authorizationUrl: string
  readonly tokenUrl: string
}
