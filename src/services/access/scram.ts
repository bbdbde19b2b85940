import { createHmac, hash, pbkdf2Sync, randomBytes, timingSafeEqual } from 'node:crypto'

// SCRAM (RFC 5802), with a key as the password and its id as the user name.

/** The fewest iterations that Kafka's clients accept. A key cannot be guessed, so more would add nothing. */
export const SCRAM_ITERATIONS = 4_096
const DIGEST_BYTES = { sha256: 32, sha512: 64 }

export type ScramHash = keyof typeof DIGEST_BYTES

/** SCRAM's StoredKey and ServerKey, concatenated, in base64url. They allow posing as a broker, so they are exported only for backups. */
export type ScramVerifiers = Readonly<Record<ScramHash, string>>

export interface ScramProof {
  readonly keyId: string
  readonly algorithm: ScramHash
  /** The RFC's AuthMessage. It contains the broker's nonce, so the proof cannot be replayed. */
  readonly messages: string
  readonly proof: Buffer
}

/** Random verifiers for unknown users. Checking a proof against them takes as long as for a real key, and fails. */
const DECOYS: ScramVerifiers = {
  sha256: randomBytes(2 * DIGEST_BYTES.sha256).toString('base64url'),
  sha512: randomBytes(2 * DIGEST_BYTES.sha512).toString('base64url'),
}

/** Every user name has a salt, so the salt does not reveal which keys exist. */
export function scramSalt(user: string): Buffer {
  return hash('sha256', `scram-salt:${user}`, 'buffer').subarray(0, 16)
}

export function scramVerifiers(id: string, text: string): ScramVerifiers {
  const verifier = (algorithm: ScramHash): string => {
    const salted = pbkdf2Sync(text, scramSalt(id), SCRAM_ITERATIONS, DIGEST_BYTES[algorithm], algorithm)
    const storedKey = hash(algorithm, hmac(algorithm, salted, 'Client Key'), 'buffer')
    return Buffer.concat([storedKey, hmac(algorithm, salted, 'Server Key')]).toString('base64url')
  }
  return { sha256: verifier('sha256'), sha512: verifier('sha512') }
}

export function isScramProven(
  verifiers: ScramVerifiers | undefined,
  { algorithm, messages, proof }: ScramProof,
): boolean {
  const { storedKey } = keysOf(verifiers ?? DECOYS, algorithm)
  const clientKey = hmac(algorithm, storedKey, messages).map((byte, index) => byte ^ (proof[index] ?? 0))
  return timingSafeEqual(hash(algorithm, clientKey, 'buffer'), storedKey) && proof.length === storedKey.length
}

/** Proves to the client that this broker knows its key. Send it only after the client has proved the same. */
export function serverSignature(verifiers: ScramVerifiers, { algorithm, messages }: ScramProof): Buffer {
  return hmac(algorithm, keysOf(verifiers, algorithm).serverKey, messages)
}

function keysOf(verifiers: ScramVerifiers, algorithm: ScramHash) {
  const both = Buffer.from(verifiers[algorithm], 'base64url')
  return { storedKey: both.subarray(0, both.length / 2), serverKey: both.subarray(both.length / 2) }
}

function hmac(algorithm: ScramHash, key: Buffer, text: string): Buffer {
  return createHmac(algorithm, key).update(text).digest()
}
