import type { Topic } from '../../../base/topic.ts'
import type { Author } from '../../access/principal.ts'

export const INVENTORY_NAME = /^\w[\w.-]{0,63}$/
export const INVENTORY_NAME_HINT = 'Use 1 to 64 letters, digits, dots, underscores and dashes.'

/** What one file of `synod apply` has declared. Brokers only store the paths, and the command gives them their meaning. */
export interface Inventory {
  readonly name: string
  readonly paths: readonly string[]
}

/** The inventories of all files for one topic. They are deleted with it, so no file owns a recreated topic. */
export interface ScopedInventories {
  /** Empty for those of the API keys and issuers. */
  readonly topic: string
  readonly inventories: readonly Inventory[]
  /** An estimate of their size in memory. */
  readonly bytes: number
}

export interface Inventories {
  /** As this broker knows them, in no order. */
  list(): readonly ScopedInventories[]
  /** Replaces the inventory with this name, or deletes it if it is empty. Fails with 'invalid-config' if it would exceed a size limit. */
  put(topic: Topic | undefined, inventory: Inventory, by: Author): Promise<void>
}
