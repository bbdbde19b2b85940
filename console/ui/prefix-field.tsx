import { Icon } from './icon.tsx'
import { setView, view } from './router.ts'

/** A search box in a row of tools. It keeps its text in the view, under `name`. */
export function PrefixField({ name, label }: { name: string; label: string }) {
  return (
    <label class="input grow">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        maxLength={249}
        autocapitalize="off"
        spellcheck={false}
        value={view.value.get(name) ?? ''}
        onInput={(event) => setView({ [name]: event.currentTarget.value }, { replace: true })}
      />
    </label>
  )
}
