import { useEffect, useRef } from 'preact/hooks'
import { singleKeys } from './preferences.ts'

const SEQUENCE_MS = 1_500

export interface Shortcut {
  /** A value of `KeyboardEvent.key`, `space`, or a sequence such as `g o`. */
  readonly keys: string
  /** The text in the list of shortcuts. An empty one hides the shortcut there. */
  readonly label: string
  /** Returns false to leave the key to the browser. */
  run(): unknown
}

const registered: Shortcut[] = []
let prefix = { key: '', atMs: 0 }

/** A screen's shortcut replaces an earlier one with the same keys. */
export function activeShortcuts(): Shortcut[] {
  return [...new Map(registered.map((shortcut) => [shortcut.keys, shortcut])).values()]
}

export function addShortcut(shortcut: Shortcut): () => void {
  registered.push(shortcut)
  return () => void registered.splice(registered.indexOf(shortcut), 1)
}

/** Offers a shortcut while the component is shown. It does not apply in inputs and dialogs. */
export function useShortcut(keys: string | undefined, label: string, run: Shortcut['run']): void {
  const latest = useRef(run)
  latest.current = run
  useEffect(
    () => (keys === undefined ? undefined : addShortcut({ keys, label, run: () => latest.current() })),
    [keys, label],
  )
}

addEventListener('keydown', (event) => {
  const key = event.key === ' ' ? 'space' : event.key
  const hasFocusIn = (selector: string) => event.target instanceof Element && event.target.closest(selector)
  // Ignore keys pressed with a modifier, except for those that some keyboards need to type brackets: Alt, or Ctrl and Alt.
  const isModified =
    event.metaKey || (event.ctrlKey && !event.altKey) || (event.altKey && !/^[[\]]$/.test(key))
  if (isModified || event.defaultPrevented || hasFocusIn('input, textarea, select, dialog')) return
  if (event.key.length === 1 && singleKeys.peek() === 'off') return
  if (
    (key === 'space' || key === 'Enter') &&
    hasFocusIn(key === 'space' ? 'button, summary' : 'button, summary, a')
  )
    return
  const shortcuts = activeShortcuts()
  const sequence = event.timeStamp - prefix.atMs < SEQUENCE_MS ? `${prefix.key} ${key}` : key
  const shortcut =
    shortcuts.find(({ keys }) => keys === sequence) ?? shortcuts.find(({ keys }) => keys === key)
  prefix = { key: shortcut === undefined ? key : '', atMs: event.timeStamp }
  if (shortcut !== undefined && shortcut.run() !== false) event.preventDefault()
})
