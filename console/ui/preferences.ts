import { effect, signal, type Signal } from '@preact/signals'

/** A user preference that is kept in localStorage. If storage is blocked, it lasts only until the page is reloaded. */
function preference<Value extends string>(name: string, initial: Value): Signal<Value> {
  const value = signal(initial)
  try {
    value.value = (localStorage.getItem(`synod.${name}`) as Value | null) ?? initial
    effect(() => localStorage.setItem(`synod.${name}`, value.value))
  } catch {
    // Storage is blocked, so the default applies.
  }
  return value
}

const theme = preference<'system' | 'light' | 'dark'>('theme', 'system')
export const timeZone = preference<'local' | 'UTC'>('time-zone', 'local')
export const singleKeys = preference<'on' | 'off'>('single-keys', 'on')
export const language = preference<string>('language', 'curl')

effect(() => void (document.documentElement.dataset['theme'] = theme.value))

/** Switches between light and dark. Switching back to the system's theme removes the override, so later system changes apply. */
export function toggleTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'
  const isOverridden = theme.value !== 'system' && theme.value !== system
  theme.value = isOverridden ? 'system' : system === 'dark' ? 'light' : 'dark'
}

export function toggleTimeZone(): void {
  timeZone.value = timeZone.value === 'UTC' ? 'local' : 'UTC'
}
