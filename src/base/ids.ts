import { invariant } from './invariant.ts'

declare const brand: unique symbol
type Brand<T, Name extends string> = T & { readonly [brand]: Name }

/** 1..65535. A broker keeps its id when its address changes. */
export type BrokerId = Brand<number, 'BrokerId'>
/** 32 random hex digits, generated when a data folder is formatted. */
export type StoreId = Brand<string, 'StoreId'>
/** A Paxos group: 0 for the metadata, and one per partition. A u32 whose upper byte is reserved. */
export type GroupId = Brand<number, 'GroupId'>
/** Index in a group's Paxos log, from 1. Holds one RecordBatch or one control entry. */
export type Slot = Brand<number, 'Slot'>
/** 16 random hex digits. A topic that is created again, or restored, gets a new id. */
export type TopicId = Brand<string, 'TopicId'>

export const BROKERS_PER_CLUSTER_MAX = 1_000
/** The distance between the broker ids of the processes on one machine: 3, 1003, 2003 and so on. */
export const PROCESS_ID_STEP = 1_000
export const PROCESSES_MAX = 16
/** Group ids are never reused, so this limits how many partitions a cluster can ever create. */
export const GROUP_ID_MAX = 0xffffff

export const CONTROLLER_GROUP = 0 as GroupId
export const NO_SLOT = 0 as Slot

export function brokerId(value: number): BrokerId {
  invariant(Number.isInteger(value) && value >= 1 && value <= 0xffff, 'A broker id is 1..65535.', value)
  return value as BrokerId
}

export function storeId(value: string): StoreId {
  invariant(/^[0-9a-f]{32}$/.test(value), 'A store id is 32 hex digits.', value)
  return value as StoreId
}

export function groupId(value: number): GroupId {
  invariant(Number.isInteger(value) && value >= 0 && value <= 0xffffffff, 'A group id is a u32.', value)
  return value as GroupId
}

/** Slot 0 is the position before the first entry. */
export function slot(value: number): Slot {
  invariant(Number.isSafeInteger(value) && value >= 0, 'A slot is a whole number from 0.', value)
  return value as Slot
}

export function topicId(value: string): TopicId {
  invariant(value.length > 0, 'A topic id is not empty.')
  return value as TopicId
}

/** A member of a group: a broker, and the store that it had when it was added. */
export interface ReplicaId {
  readonly broker: BrokerId
  readonly store: StoreId
}

export function sameReplica(a: ReplicaId, b: ReplicaId): boolean {
  return a.broker === b.broker && a.store === b.store
}

/** The name by which people tell clusters apart. Programs use the cluster's id. */
export const CLUSTER_NAME = /^[A-Za-z0-9][\w.-]{0,39}$/
export const CLUSTER_NAME_HINT =
  'A name has up to 40 letters, digits, dots, dashes and underscores, and begins with a letter or a digit.'
