import { effect, signal, type Signal } from '@preact/signals'

/** A setting of this browser. It lasts only for the page where storage is blocked. */
function preference<Value extends string>(name: string, initial: Value): Signal<Value> {
  const value = signal(initial)
  try {
    value.value = (localStorage.getItem(`synod.${name}`) as Value | null) ?? initial
    effect(() => localStorage.setItem(`synod.${name}`, value.value))
  } catch {
    // The default applies.
  }
  return value
}

const theme = preference<'system' | 'light' | 'dark'>('theme', 'system')
export const timeZone = preference<'local' | 'UTC'>('time-zone', 'local')
export const singleKeys = preference<'on' | 'off'>('single-keys', 'on')
export const language = preference<string>('language', 'curl')

effect(() => void (document.documentElement.dataset['theme'] = theme.value))

/** Switching back to the system's theme also follows the system again. */
export function toggleTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'
  const isOverridden = theme.value !== 'system' && theme.value !== system
  theme.value = isOverridden ? 'system' : system === 'dark' ? 'light' : 'dark'
}

export function toggleTimeZone(): void {
  timeZone.value = timeZone.value === 'UTC' ? 'local' : 'UTC'
}
