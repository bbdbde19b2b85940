import { setView, view } from '../ui/router.ts'

/** Someone who has found a leaked key pastes it here. Only its id may get into the address, and so into the history. */
const SECRET = /synod_key_(\w{12})_\w*/g

/** Keeps its text in the view's `search`. */
export function SearchField({ label, placeholder }: { label: string; placeholder: string }) {
  return (
    <input
      class="input access-search"
      type="search"
      aria-label={label}
      placeholder={placeholder}
      autocomplete="off"
      autocapitalize="off"
      spellcheck={false}
      value={view.value.get('search') ?? ''}
      onInput={(event) =>
        setView({ search: event.currentTarget.value.replaceAll(SECRET, '$1') }, { replace: true })
      }
    />
  )
}
