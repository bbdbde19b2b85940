import { computed, effect, signal } from '@preact/signals'
import { missingGrants, type Requirement, type Target } from '../../src/access/requirements.ts'
import { api, body, rejections, token } from './client.ts'
import { currentBroker, HOME } from './connection.ts'
import { SERVED } from './served.ts'
import type { Schemas } from './types.ts'

/** Renews the token, which lasts ten minutes, and notices changed grants. */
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

export async function logIn(key: string): Promise<void> {
  await api.POST('/v1/login', { headers: { Authorization: `Bearer ${key}` } })
  await refresh()
}

/** Loads the page again, so that nothing of the user's data stays in memory. */
export async function logOut(): Promise<void> {
  await api.POST('/v1/logout')
  location.reload()
}

let timer: number | undefined
let isRefreshing = false

async function refresh(): Promise<void> {
  if (isRefreshing) return
  isRefreshing = true
  clearTimeout(timer)
  const isDone = await identify().then(
    () => true,
    () => false,
  )
  isRefreshing = false
  timer = setTimeout(() => void refresh(), isDone ? REFRESH_MS : RETRY_MS)
}

async function identify(): Promise<void> {
  const isHome = currentBroker.peek() === HOME
  const before = rejections.peek()
  caller.value = await body(api.GET('/v1/whoami')).catch(async (error: unknown) => {
    if (rejections.peek() === before) throw error
    // The login has ended. The broker would reject every request that still carries it.
    token.value = undefined
    if (isHome) await api.POST('/v1/logout')
    return body(api.GET('/v1/whoami'))
  })
  if (isHome && isLoggedIn.peek()) token.value = (await body(api.POST('/v1/tokens', { body: {} }))).token
}

effect(() => {
  void [rejections.value, currentBroker.value]
  queueMicrotask(() => void refresh())
})
