import { batch, computed, signal } from '@preact/signals'
import { fragmentOf, ROOT, type View } from './links.ts'

/** The parts of the path that the screen's pattern has matched, percent-decoded. */
export interface ScreenProps {
  readonly params: readonly string[]
}

export const path = signal(location.pathname)
/** The fragment without its `#`, still percent-encoded. */
export const fragment = signal(location.hash.slice(1))
/** The fragment as names and values. */
export const view = computed(() => new URLSearchParams(fragment.value))

/** Goes to an address. Within the console, this loads no page, so it works after the serving broker has died. */
export function go(address: string, { replace = false } = {}): void {
  const url = new URL(address, location.href)
  if (!isWithinConsole(url)) return location.assign(url)
  const isNewScreen = url.pathname !== location.pathname
  history[replace || url.href === location.href ? 'replaceState' : 'pushState'](null, '', url)
  readAddress()
  if (!isNewScreen) return
  scrollTo(0, 0)
  document.querySelector('main')?.focus({ preventScroll: true })
}

/** Changes parameters in the URL fragment; undefined removes one. Use `replace` while the user types, so that Back skips it. */
export function setView(change: View, options?: { replace?: boolean }): void {
  go(location.pathname + fragmentOf({ ...Object.fromEntries(view.peek()), ...change }), options)
}

export function startRouter(): void {
  // Make the favicon's URL absolute. A relative one would resolve differently after each navigation.
  for (const icon of document.querySelectorAll<HTMLLinkElement>('link[rel=icon]'))
    icon.setAttribute('href', icon.href)
  addEventListener('popstate', readAddress)
  addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null
    const isModified = event.metaKey || event.ctrlKey || event.shiftKey || event.altKey
    if (link === null || isModified || event.defaultPrevented || link.matches('[download], [target]')) return
    const url = new URL(link.getAttribute('href') ?? '', location.href)
    if (!isWithinConsole(url)) return
    event.preventDefault()
    go(url.href)
  })
}

function isWithinConsole({ href }: URL): boolean {
  return [href, location.href].every((each) => each.startsWith(location.origin + ROOT))
}

function readAddress(): void {
  batch(() => {
    path.value = location.pathname
    fragment.value = location.hash.slice(1)
  })
}
