import { computed, effect, signal } from '@preact/signals'
import { SynodProblem } from 'synod-client'
import { missingGrants, type Requirement, type Target } from '../../src/services/access/requirements.ts'
import { api, body, rejections, token } from './client.ts'
import { problemIn } from './problem.ts'
import { currentBroker, HOME } from './connection.ts'
import { SERVED } from './served.ts'
import type { Schemas } from './types.ts'

/** How often the page reloads the user's grants and renews its token, which lasts ten minutes. */
const REFRESH_MS = 60_000
const RETRY_MS = 1_000

/** The user of this page. Undefined until the broker has responded. */
export const caller = signal<Schemas['Caller'] | undefined>(undefined)
/** Changes with the user and the grants, so that data is loaded again. */
export const callerId = computed(
  () => caller.value && [caller.value.principal, ...caller.value.grants].join(' '),
)
export const isLoggedIn = computed(() => (caller.value?.principal ?? 'anonymous') !== 'anonymous')
export const needsLogin = computed(() => !isLoggedIn.value && caller.value?.grants.length === 0)
/** True if the user's login has ended without a logout on this page. */
export const hasLoginEnded = signal(false)
/** The results of the issuer's rules for the JWT of the last login. Kept here, because the broker cannot derive them from the cookie. */
export const ruleOutcomes = signal<Schemas['Caller']['rules']>(undefined)

/** What an operation requires, as its route declares it. */
export type Need = readonly [Requirement, Target?]

export function may(...[requirement, target]: Need): boolean {
  return caller.value !== undefined && missingGrants(caller.value.grants, requirement, target).length === 0
}

/** Why this user cannot make a change, if so. The broker decides; this only saves a futile attempt. */
export function whyRefused(...[requirement, target]: Need): string | undefined {
  if (SERVED.mode === 'read-only') return 'This console is read-only.'
  const missing = caller.value && missingGrants(caller.value.grants, requirement, target)
  return missing?.length ? `This needs the grant ${missing.join(' and ')}.` : undefined
}

export async function logIn(credential: string): Promise<void> {
  const headers = { Authorization: `Bearer ${credential}` }
  ruleOutcomes.value = undefined
  const { name, grants, rules } = await body(api.GET('/v1/whoami', { headers }))
  ruleOutcomes.value = rules
  if (rules !== undefined && grants.length === 0)
    throw loginProblem(
      'You have no access to this cluster',
      `It knows you as ${name}, but no rule of that issuer gives you a grant.`,
      'Show this page to an administrator.',
    )
  // Wait for a running refresh. If it finds the old cookie invalid, it logs out, which would remove the new cookie.
  await refreshing
  await api.POST('/v1/login', { headers })
  await reloadCaller()
}

export function loginProblem(title: string, detail: string, hint: string): SynodProblem {
  return new SynodProblem({ ...problemIn(''), code: 'unauthenticated', title, detail, hint })
}

/** Announces a logout to the other tabs, which reload to clear their records and token from memory. */
const logouts = new BroadcastChannel('synod.logout')
logouts.addEventListener('message', () => location.reload())
// The Back button restores a page from memory, possibly after a logout.
addEventListener('pageshow', ({ persisted }) => persisted && isLoggedIn.peek() && location.reload())

/** Loads every tab again, so that nothing of the user's data stays in memory. */
export async function logOut(): Promise<void> {
  await api.POST('/v1/logout')
  logouts.postMessage('')
  location.reload()
}

let timer: number | undefined
let refreshing: Promise<void> | undefined

/** Loads the user's identity again. It does not reuse a running refresh, which may have started before the login cookie changed. */
export async function reloadCaller(): Promise<void> {
  await refreshing
  await refresh()
}

function refresh(): Promise<void> {
  clearTimeout(timer)
  refreshing ??= identify()
    .then(
      () => REFRESH_MS,
      () => RETRY_MS,
    )
    .then((delayMs) => {
      refreshing = undefined
      timer = setTimeout(() => void refresh(), delayMs)
    })
  return refreshing
}

async function identify(): Promise<void> {
  const isHome = currentBroker.peek() === HOME
  const before = rejections.peek()
  const wasLoggedIn = isLoggedIn.peek()
  caller.value = await body(api.GET('/v1/whoami')).catch(async (error: unknown) => {
    if (rejections.peek() === before) throw error
    // The login has ended. Drop the token and the cookie, because the broker would reject every request that carries them.
    token.value = undefined
    if (isHome) await api.POST('/v1/logout')
    return body(api.GET('/v1/whoami'))
  })
  if (wasLoggedIn) hasLoginEnded.value = !isLoggedIn.peek()
  if (wasLoggedIn && !isLoggedIn.peek()) ruleOutcomes.value = undefined
  if (isHome && isLoggedIn.peek()) token.value = (await body(api.POST('/v1/tokens', { body: {} }))).token
}

effect(() => {
  void [rejections.value, currentBroker.value]
  queueMicrotask(() => void refresh())
})
