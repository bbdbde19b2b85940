import { asBuffer } from '../../base/codec/bytes.ts'
import { remainingBytes } from '../../base/codec/layout.ts'
import { IncompatibleVersionError } from '../../base/feature-level.ts'
import { brokerId, storeId, type BrokerId, type StoreId } from '../../base/ids.ts'
import type { KeyValue } from './key-value.ts'
import { IDENTITY_KEY, tagRange, sealed } from './keys.ts'
import type { StoreIdentity } from './log-store.ts'
import type { Notes } from './notes.ts'
import { DamagedStoreError, DataFolderError } from './storage-errors.ts'

export interface IdentityOptions {
  readonly brokerId: BrokerId
  /** Called once, when an empty folder is formatted. */
  readonly randomStoreId: () => StoreId
  /** Receives a message for the operator about damage that is repaired without data loss. */
  readonly onWarning?: (sentence: string) => void
}

/** The version of the on-disk format. Format 1 was never released. */
const STORE_FORMAT = 2
const [encodeValue, readValue] = sealed(remainingBytes)

/** A second copy of the identity, outside the journal. It distinguishes a lost journal from a new folder. */
export interface IdentityFile {
  /** Returns undefined if the file is missing. Throws DamagedStoreError if it is invalid. */
  read(): Promise<StoreIdentity | undefined>
  /** Durable when it returns. */
  write(identity: StoreIdentity): Promise<void>
}

/**
 * Reads the store's identity from the journal and from store.json and compares the two, or formats an empty store. The journal's copy is
 * written first and has a checksum, so a missing or damaged file is restored from it.
 */
export async function openIdentity(
  { journal, identity: file, notes }: { journal: KeyValue; identity: IdentityFile; notes: Notes },
  options: IdentityOptions,
): Promise<StoreIdentity> {
  const stored = await journal.get(IDENTITY_KEY)
  const inFile = await file.read().catch((error: unknown) => {
    if (stored !== undefined && error instanceof DamagedStoreError) return undefined
    throw error
  })
  if (stored === undefined) {
    if (inFile !== undefined) throw new DamagedStoreError(`Store ${inFile.storeId} has lost its journal.`)
    const isEmpty = (await journal.scan({ ...tagRange(0, 0xff), countMax: 1 })).length === 0
    if (!isEmpty) throw new DamagedStoreError('The journal contains data but no store identity.')
    const fresh = {
      storeId: options.randomStoreId(),
      brokerId: options.brokerId,
      clusterId: '',
      format: STORE_FORMAT,
    }
    await journal.batch([identityPut(fresh)], { sync: true })
    await file.write(fresh)
    return fresh
  }
  const identity = decodeIdentity(stored)
  if (identity === undefined) throw new DamagedStoreError('The identity in the journal is damaged.')
  if (identity.format !== STORE_FORMAT) throw otherFormat(identity.format)
  if (identity.brokerId !== options.brokerId) {
    throw new DataFolderError(
      `The store belongs to broker ${identity.brokerId}, not to broker ${options.brokerId}.`,
    )
  }
  if (inFile !== undefined && formatIdentity(inFile) === formatIdentity(identity)) return identity
  // A crash while the store joined its cluster leaves store.json without the cluster id. That needs no warning.
  const isBehind = inFile?.storeId === identity.storeId && inFile.clusterId === ''
  if (inFile !== undefined) await checkJournalBelongs(identity, inFile, notes)
  await file.write(identity)
  if (!isBehind)
    options.onWarning?.('store.json was missing or damaged, and has been restored from the journal.')
  return identity
}

function otherFormat(format: number): IncompatibleVersionError {
  const [writer, remedy] =
    format < STORE_FORMAT
      ? [
          'A development version',
          'Start with an empty folder, or export the topics with the version that wrote it.',
        ]
      : ['A newer version', 'Start that version.']
  return new IncompatibleVersionError(
    `${writer} of Synod wrote this data folder in format ${format}, but this version reads only format ${STORE_FORMAT}. The folder is intact. ${remedy}`,
  )
}

/** Throws if the journal, not store.json, has the wrong identity. If their store ids differ, `starts.json` breaks the tie. */
async function checkJournalBelongs(journal: StoreIdentity, file: StoreIdentity, notes: Notes): Promise<void> {
  const { storeId: lastStarted } = ((await notes.read('starts')) ?? {}) as Record<string, unknown>
  if (file.storeId !== journal.storeId && lastStarted !== journal.storeId)
    throw new DamagedStoreError(
      `store.json belongs to store ${file.storeId}, but the journal belongs to store ${journal.storeId}.`,
    )
  if (file.clusterId !== '' && journal.clusterId === '')
    throw new DamagedStoreError(
      `store.json belongs to cluster '${file.clusterId}', but the journal belongs to no cluster.`,
    )
}

/** The operation that writes the journal's copy of the identity. */
export function identityPut(identity: StoreIdentity): { type: 'put'; key: Uint8Array; value: Uint8Array } {
  const value = encodeValue(IDENTITY_KEY, Buffer.from(formatIdentity(identity)))
  return { type: 'put', key: IDENTITY_KEY, value }
}

export function formatIdentity(identity: StoreIdentity): string {
  const { storeId: store, brokerId: broker, clusterId, format } = identity
  return JSON.stringify({ storeId: store, brokerId: broker, clusterId, format })
}

/** Returns undefined if the text is not a valid identity. */
export function parseIdentity(text: string): StoreIdentity | undefined {
  try {
    const {
      storeId: store,
      brokerId: broker,
      clusterId,
      format,
    } = JSON.parse(text) as Record<string, unknown>
    if (typeof store !== 'string' || typeof broker !== 'number') return undefined
    if (typeof clusterId !== 'string' || typeof format !== 'number') return undefined
    return { storeId: storeId(store), brokerId: brokerId(broker), clusterId, format }
  } catch {
    return undefined
  }
}

function decodeIdentity(bytes: Uint8Array): StoreIdentity | undefined {
  const text = readValue(IDENTITY_KEY, bytes)
  return text && parseIdentity(asBuffer(text).toString())
}
