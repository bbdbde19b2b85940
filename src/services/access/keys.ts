import { hash, randomInt } from 'node:crypto'
import { crc32 } from 'node:zlib'
import type { Grant } from './grants.ts'
import type { Limits } from './principal.ts'
import type { ScramVerifiers } from './scram.ts'

export const KEYS_MAX = 10_000
export const KEY_PREFIX = 'synod_key_'
/** A key is its prefix, its id, 256 random bits and a checksum. Secret scanners can use this pattern. */
export const KEY_TEXT = /synod_key_[0-9A-Za-z]{12}_[0-9A-Za-z]{49}/
export const KEY_ID = /^(?:[0-9A-Za-z]{12}|anonymous)$/

const BASE_62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'
const ID_LENGTH = 12
const SECRET_LENGTH = 43
const CHECKSUM_LENGTH = 6

export interface KeySpec {
  /** A display name. It need not be unique, so the successor of a key can keep its name. */
  readonly name: string
  readonly grants: readonly Grant[]
  readonly limits: Limits
  /** The subjects whose tokens are rejected. */
  readonly blocked?: readonly string[] | undefined
  readonly expiresAtMs?: number | undefined
}

/** A key in the metadata. */
export interface Key extends KeySpec {
  readonly id: string
  /** The SHA-256 of the key's secret text, in base64url. Empty for the entry of anonymous callers. */
  readonly hash: string
  /** Absent if the key has no secret, like `anonymous`. */
  readonly scram?: ScramVerifiers | undefined
  readonly createdAtMs: number
  /** Incremented by every change. Used as the ETag. */
  readonly revision: number
}

/** Omitted fields are unchanged. `null` removes the expiry or a limit. */
export interface KeyChange {
  readonly name?: string | undefined
  readonly grants?: readonly Grant[] | undefined
  readonly limits?: { readonly [Name in keyof Limits]?: number | null | undefined } | undefined
  readonly blocked?: readonly string[] | undefined
  readonly expiresAtMs?: number | null | undefined
}

/** `text` is the secret. It is shown once, and only its hash is stored. */
export function generateKey(id = randomText(ID_LENGTH)): { readonly id: string; readonly text: string } {
  const body = `${KEY_PREFIX}${id}_${randomText(SECRET_LENGTH)}`
  return { id, text: body + checksumOf(body) }
}

/** A secret of 256 random bits cannot be guessed, so it needs no slow hash. */
export function hashKey(text: string): string {
  return hash('sha256', text, 'base64url')
}

/** Tells a truncated or mistyped key from one that the cluster does not know. */
export function isWellFormedKey(text: string): boolean {
  const body = text.slice(0, -CHECKSUM_LENGTH)
  return KEY_TEXT.exec(text)?.[0] === text && text === body + checksumOf(body)
}

function randomText(length: number): string {
  return Array.from({ length }, () => BASE_62[randomInt(BASE_62.length)]).join('')
}

function checksumOf(body: string): string {
  const sum = crc32(body)
  const digit = (power: number) => BASE_62[Math.floor(sum / BASE_62.length ** power) % BASE_62.length]
  return Array.from({ length: CHECKSUM_LENGTH }, (_, index) => digit(CHECKSUM_LENGTH - 1 - index)).join('')
}
