import { X509Certificate } from 'node:crypto'
import type { JwtIssuerSpec, KeySource } from '../access/issuers.ts'
import { SynodError } from '../errors.ts'
import { fetchKeys } from './fetch-keys.ts'
import { sourceOf } from './issuer-keys.ts'
import { ISSUER_KEYS_MAX, readKeySet, suits, type KeySet } from './public-keys.ts'

/**
 * Checks that an issuer has usable keys, and returns the entry to store. It does not fetch from an unchanged source, so
 * that an administrator can block a subject while the issuer is down. Errors: 'invalid-config'.
 */
export async function checkSource(
  spec: JwtIssuerSpec,
  before: KeySource | undefined,
): Promise<JwtIssuerSpec> {
  if (spec.jwks !== undefined) {
    const keySet = readKeySet(spec.jwks)
    if (keySet === undefined)
      throw invalid(`'jwks' has more than ${ISSUER_KEYS_MAX} keys.`, 'Remove old keys.')
    if (keySet.skipped.length > 0) throw unusable(keySet)
    return { ...spec, jwks: { keys: requireKey(keySet, spec).keys } }
  }
  if (before !== undefined && sourceOf(before) === sourceOf(spec)) return spec
  if (spec.ca !== undefined && !isCertificate(spec.ca))
    throw invalid(
      "'ca' is not a certificate in PEM, or contains a private key.",
      'Give the text of the CA’s certificate.',
    )
  const keySet = await fetchKeys(spec).catch((error: unknown) => {
    throw invalid(
      `The broker cannot fetch the issuer’s keys: ${(error as Error).message}.`,
      'Check `issuer` and `jwksUrl`. Set `ca` for a private CA. If brokers cannot reach the issuer, put its keys in `jwks`.',
    )
  })
  requireKey(keySet, spec)
  return spec
}

function requireKey(keySet: KeySet, { algorithms }: JwtIssuerSpec): KeySet {
  if (keySet.keys.some((key) => algorithms.some((algorithm) => suits(key, algorithm)))) return keySet
  if (keySet.keys.length === 0 && keySet.skipped.length > 0) throw unusable(keySet)
  throw invalid(`The issuer has no key for ${algorithms.join(', ')}.`, 'Check its keys and `algorithms`.')
}

function unusable({ skipped }: KeySet): SynodError {
  return invalid(
    `The issuer’s keys cannot be used: ${skipped.slice(0, 3).join(', ')}.`,
    'Brokers need public keys of the types P-256, Ed25519 or RSA.',
  )
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0 && !pem.includes('PRIVATE KEY')
  } catch {
    return false
  }
}

function invalid(detail: string, hint: string): SynodError {
  return new SynodError('invalid-config', detail, { hint })
}
