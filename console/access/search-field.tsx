import { setView, view } from '../ui/router.ts'

/** Matches a pasted secret key, which is replaced by its id so that the secret stays out of the URL and the browser's history. */
const SECRET = /synod_key_(\w{12})_\w*/g

/** A search box that keeps its text in the `search` parameter of the URL fragment. */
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
