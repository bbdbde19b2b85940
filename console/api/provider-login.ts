import type { Provider } from '../../src/api/http/docs/served.ts'
import { caller, logIn, loginProblem, reloadCaller } from './caller.ts'
import { HOME } from './connection.ts'
import { SERVED } from './served.ts'

const STORAGE_KEY = 'synod-login'
const TIMEOUT_MS = 10_000
const RENEW_MS = { retry: 20_000, max: 3_600_000 }
const JWT = /^e[\w-]+\.[\w-]+\.[\w-]+$/
const CLIENT_HINT = 'An administrator must register the console there as a public client without a secret.'
/** Advice for each OAuth error code (RFC 6749 and RFC 8707). */
const HINTS: Readonly<Record<string, string>> = {
  access_denied: 'Try again, or ask an administrator to give you access to this application.',
  invalid_grant: 'Try again.',
  invalid_client: CLIENT_HINT,
  unauthorized_client: CLIENT_HINT,
  invalid_scope: 'An administrator must correct login.scope of the issuer.',
  invalid_target: 'An administrator must correct login.parameters of the issuer.',
}

/** The state of an OAuth login, which the tab stores while its user is at the identity provider. */
export interface Attempt {
  readonly provider: string
  readonly state: string
  readonly verifier: string
  /** The address in the console that the user wanted to see. */
  readonly wanted: string
}

/** The response of a token endpoint (RFC 6749, section 5). */
interface Tokens {
  readonly access_token?: string
  readonly id_token?: string
  readonly refresh_token?: string
  readonly expires_in?: number
  readonly error?: string
  readonly error_description?: string
}

/** Leaves the page for the provider's login: the authorization code flow with PKCE (RFC 7636). */
export async function startLogin(provider: Provider, wanted: string): Promise<void> {
  if (!isSecureContext)
    throw loginProblem('A login needs HTTPS', '', 'Open the console with https://, or on localhost.')
  const attempt: Attempt = { provider: provider.name, state: randomText(), verifier: randomText(), wanted }
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(attempt.verifier))
  const url = new URL(provider.authorizationUrl)
  for (const [name, value] of Object.entries({
    ...provider.parameters,
    response_type: 'code',
    client_id: provider.clientId,
    redirect_uri: redirectUri(provider),
    scope: provider.scope ?? 'openid',
    state: attempt.state,
    code_challenge: base64Url(new Uint8Array(digest)),
    code_challenge_method: 'S256',
  }))
    url.searchParams.set(name, value)
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify(attempt))
  location.assign(url)
}

/** Returns the stored login attempt and deletes it, so that it can be used only once. */
export function takeAttempt(): Attempt | undefined {
  const stored = sessionStorage.getItem(STORAGE_KEY)
  sessionStorage.removeItem(STORAGE_KEY)
  return stored === null ? undefined : (JSON.parse(stored) as Attempt)
}

/** Logs in with the response that the provider `name` has put into the address. The broker verifies the JWT. */
export async function finishLogin(
  name: string,
  response: URLSearchParams,
  attempt: Attempt | undefined,
): Promise<void> {
  const provider = SERVED.providers.find((each) => each.name === name)
  // Accept only this tab's login. Otherwise a link could log the user in as someone else, or a provider could obtain another's code.
  if (provider === undefined || attempt?.provider !== name || attempt.state !== response.get('state'))
    throw loginProblem('This login did not start in this tab', 'The console has ignored it.', 'Log in again.')
  const code = response.get('code')
  if (code === null) throw refusal(provider, Object.fromEntries(response))
  const tokens = await requestTokens(provider, {
    grant_type: 'authorization_code',
    code,
    code_verifier: attempt.verifier,
    redirect_uri: redirectUri(provider),
  })
  if (tokens.error !== undefined) throw refusal(provider, tokens)
  await logIn(jwtOf(provider, tokens))
  renewLater(provider, tokens)
}

/** Schedules the renewal of the JWT, which often lasts only minutes. The refresh token is kept only in this page's memory. */
function renewLater(provider: Provider, tokens: Tokens, delayMs = (tokens.expires_in ?? 300) * 500): void {
  const { refresh_token: refreshToken } = tokens
  if (refreshToken === undefined) return
  const user = caller.peek()?.principal
  let latest = tokens
  const renew = async (): Promise<void> => {
    // The user may have logged out in another tab.
    await reloadCaller()
    if (caller.peek()?.principal !== user) return
    const renewed = await requestTokens(provider, {
      grant_type: 'refresh_token',
      refresh_token: refreshToken,
    })
    if (renewed.error !== undefined) return
    latest = { refresh_token: refreshToken, ...renewed }
    await logIn(jwtOf(provider, renewed))
    renewLater(provider, latest)
  }
  setTimeout(
    () => void renew().catch(() => renewLater(provider, latest, RENEW_MS.retry)),
    Math.min(delayMs, RENEW_MS.max),
  )
}

async function requestTokens(provider: Provider, grant: Record<string, string>): Promise<Tokens> {
  const body = new URLSearchParams({ ...grant, client_id: provider.clientId })
  const resource = provider.parameters?.['resource']
  if (resource !== undefined) body.set('resource', resource)
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const response = await fetch(provider.tokenUrl, { method: 'POST', body, signal, redirect: 'error' })
    return { ...((await response.json()) as Tokens) }
  } catch {
    throw loginProblem(
      `${provider.name} did not respond`,
      `This page cannot get a token from ${provider.tokenUrl}.`,
      `Try again. If that fails, an administrator must allow the origin ${location.origin} (CORS) for the client ${provider.clientId}.`,
    )
  }
}

function jwtOf({ name, useIdToken = false }: Provider, tokens: Tokens): string {
  const token = (useIdToken ? tokens.id_token : tokens.access_token) ?? ''
  if (JWT.test(token)) return token
  throw loginProblem(
    `${name} sent no JWT`,
    useIdToken ? 'Its response has no ID token.' : 'Brokers cannot verify its access token.',
    useIdToken
      ? 'An administrator must add openid to login.scope of the issuer.'
      : 'An administrator must ask for this cluster’s audience in login.scope or login.parameters of the issuer, or set login.useIdToken.',
  )
}

function refusal({ name }: Provider, { error = 'no code', error_description: description }: Tokens): Error {
  return loginProblem(
    `${name} did not log you in`,
    `It says: ${description === undefined ? error : `${description.slice(0, 300)} (${error})`}.`,
    HINTS[error] ?? 'Try again. If that fails, show this message to an administrator.',
  )
}

/** Each provider has its own redirect URI, which tells the page which provider has responded (RFC 9700, section 4.4.2.2). */
function redirectUri({ name }: Provider): string {
  return `${HOME.url}/console/login/${name}`
}

function randomText(): string {
  return base64Url(crypto.getRandomValues(new Uint8Array(32)))
}

function base64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
}
