import type { AdminRequest } from '../../service/administration.ts'
import type { KafkaCall } from '../handler.ts'
import type { ConfigEdit, CONFIG_TYPE } from './config-values.ts'

/** Kafka's ConfigSource codes, which say where a config value comes from. */
export const CONFIG_SOURCE = { topic: 1, brokerFile: 4, default: 5, group: 8 } as const

export interface ConfigEntry {
  readonly name: string
  readonly value: string
  readonly type: keyof typeof CONFIG_TYPE
  readonly configSource: (typeof CONFIG_SOURCE)[keyof typeof CONFIG_SOURCE]
  readonly readOnly?: boolean
  readonly documentation?: string | undefined
}

/** The context of a Kafka request that lists, describes or alters configs. */
export interface ConfigRequest {
  readonly call: KafkaCall
  readonly admin: AdminRequest
}

export interface ConfigChange {
  readonly edits: readonly ConfigEdit[]
  /** If true, configs that `edits` does not mention are reset to their defaults. */
  readonly replacesAll: boolean
  readonly validateOnly: boolean
}

/** A resource type that has settings. Each method authorizes the caller. */
export interface ConfigResource {
  /** Lists the names of the resources of this type that the caller may see. */
  list(request: ConfigRequest): readonly string[] | Promise<readonly string[]>
  describe(name: string, request: ConfigRequest): Promise<readonly ConfigEntry[]>
  alter(name: string, change: ConfigChange, request: ConfigRequest): Promise<void>
}
