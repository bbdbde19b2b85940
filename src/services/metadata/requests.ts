import type { Issuer } from '../access/issuers.ts'
import type { Key } from '../access/keys.ts'
import type { Author } from '../access/principal.ts'
import type { BrokerId, TopicId } from '../../base/ids.ts'
import type { BrokerInfo } from '../../base/topic.ts'
import type { TopicConfig } from '../../base/topic-settings.ts'
import type { CommandOf, OperationSpec } from './machine/commands.ts'

/** A request from any broker to the controller. It travels as JSON. `by` is set if a client made the request. */
export type ControllerRequest = Request & { readonly by?: Author | undefined }

/** The controller proposes these unchanged. */
export type AccessRequest = CommandOf<'createKey' | 'alterKey' | 'revokeKey' | 'putIssuer' | 'deleteIssuer'>

type Request =
  | AccessRequest
  | CommandOf<'recoverUnsafely' | 'renameCluster'>
  | {
      readonly kind: 'createTopic'
      readonly name: string
      /** Chosen by the sender, so that a retry has no second effect and gets the same reply. */
      readonly requestId: string
      readonly partitions: number | null
      readonly replicationFactor: number | null
      readonly config: Partial<TopicConfig>
    }
  | {
      readonly kind: 'alterTopic'
      readonly name: string
      readonly requestId: string
      readonly config: Partial<TopicConfig>
      readonly partitions: number | null
      readonly ifRevision: number | null
    }
  | { readonly kind: 'deleteTopic'; readonly name: string; readonly ifRevision: number | null }
  | { readonly kind: 'registerBroker'; readonly broker: BrokerInfo }
  | { readonly kind: 'replaceStore'; readonly broker: BrokerId; readonly store: string }
  | { readonly kind: 'startOperation'; readonly requestId: string; readonly wish: OperationSpec }
  | { readonly kind: 'cancelOperation'; readonly operation: string }
  | { readonly kind: 'activateBroker'; readonly broker: BrokerId }
  | { readonly kind: 'finishUpgrade' }
  /** Asks for the controller's commit index. */
  | { readonly kind: 'position' }

/** The result of a request, which holds from `slot` on. */
export interface ControllerAnswer {
  readonly slot: number
  readonly created: boolean
  /** Identifies the topic, because another one may have its name by the time the reply arrives. */
  readonly topicId: TopicId | undefined
  /** The operation that was started or cancelled. */
  readonly operation?: string | undefined
  /** The key that was created, altered or revoked. */
  readonly key?: Key | undefined
  /** The issuer that was stored or deleted. */
  readonly issuer?: Issuer | undefined
}
