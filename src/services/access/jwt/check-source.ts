import { X509Certificate } from 'node:crypto'
import type { JwtIssuerSpec, ProviderLogin } from '../issuers.ts'
import { SynodError } from '../../../base/errors.ts'
import { isLoopbackUrl } from '../../../base/loopback.ts'
import { fetchDiscovery, fetchKeys } from './fetch-keys.ts'
import { sourceOf } from './issuer-keys.ts'
import { ISSUER_KEYS_MAX, readKeySet, supports, type KeySet } from './public-keys.ts'

/** A valid login URL. It is strict because browsers are sent there, and its host goes into the console's Content Security Policy. */
const BROWSER_URL = /^https?:\/\/[\w.-]+(?::\d+)?(?:\/[^\s#]{0,2000})?$/

/**
 * Checks that an issuer has usable keys, and returns the entry to store. An unchanged key source need not be reachable, so that an
 * administrator can block a subject while the issuer is down. Errors: 'invalid-config'.
 */
export async function checkSource(
  spec: JwtIssuerSpec,
  before: JwtIssuerSpec | undefined,
): Promise<JwtIssuerSpec> {
  const checked = await checkKeys(spec, before)
  const { login } = spec
  if (login === undefined) return checked
  const known = before?.issuer === spec.issuer ? before.login : undefined
  return { ...checked, login: await withEndpoints(login, spec, known) }
}

async function checkKeys(spec: JwtIssuerSpec, before: JwtIssuerSpec | undefined): Promise<JwtIssuerSpec> {
  if (spec.jwks !== undefined) {
    const keySet = readKeySet(spec.jwks)
    if (keySet === undefined)
      throw invalid(`'jwks' has more than ${ISSUER_KEYS_MAX} keys.`, 'Remove old keys.')
    if (keySet.faulty.length > 0) throw unusable(keySet.faulty)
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

/** Discovers and validates the login's OAuth endpoints. They are stored, so that serving the console never depends on the issuer. */
async function withEndpoints(
  login: ProviderLogin,
  spec: JwtIssuerSpec,
  known: ProviderLogin | undefined,
): Promise<ProviderLogin> {
  const hint = 'Set `login.authorizationUrl` and `login.tokenUrl` to HTTPS URLs of the issuer.'
  const discover = () =>
    fetchDiscovery(spec).catch((error: unknown): Record<string, unknown> => {
      if (known !== undefined)
        return { authorization_endpoint: known.authorizationUrl, token_endpoint: known.tokenUrl }
      throw invalid(`The broker cannot find the issuer’s login: ${(error as Error).message}.`, hint)
    })
  const found = login.authorizationUrl === undefined || login.tokenUrl === undefined ? await discover() : {}
  const checked = (name: string, url: unknown): string => {
    const isUrl = typeof url === 'string' && BROWSER_URL.test(url) && URL.canParse(url)
    if (isUrl && (url.startsWith('https:') || isLoopbackUrl(url))) return url
    throw invalid(`The issuer has no ${name} endpoint that a browser can use safely.`, hint)
  }
  return {
    ...login,
    authorizationUrl: checked('authorization', login.authorizationUrl ?? found['authorization_endpoint']),
    tokenUrl: checked('token', login.tokenUrl ?? found['token_endpoint']),
  }
}

function requireKey(keySet: KeySet, { algorithms }: JwtIssuerSpec): KeySet {
  if (keySet.keys.some((key) => algorithms.some((algorithm) => supports(key, algorithm)))) return keySet
  if (keySet.keys.length === 0 && keySet.skipped.length > 0) throw unusable(keySet.skipped)
  throw invalid(`The issuer has no key for ${algorithms.join(', ')}.`, 'Check its keys and `algorithms`.')
}

function unusable(reasons: readonly string[]): SynodError {
  return invalid(
    `The issuer’s keys cannot be used: ${reasons.slice(0, 3).join(', ')}.`,
    'Brokers need public keys of the types RSA, P-256, P-384, P-521 or Ed25519.',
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
