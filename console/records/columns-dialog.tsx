import { useEffect, useState } from 'preact/hooks'
import { Button } from '../ui/controls.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { setView } from '../ui/router.ts'
import { columnsView } from './address.ts'
import type { TailControl } from './use-tail.ts'
import { folded } from '../../src/base/filter/fold.ts'

/** The fields that are columns now, chosen or automatic. */
export function columnNames({ columns, snapshot }: TailControl): readonly string[] {
  return columns === 'automatic' ? (snapshot?.columns.map(({ name }) => name) ?? []) : columns
}

export function toggleColumn(names: readonly string[], path: string): void {
  setView(columnsView(names.includes(path) ? names.filter((name) => name !== path) : [...names, path]))
}

/** Each choice applies at once, so the list behind the dialog shows its effect. */
export function ColumnsDialog({ tail, onClose }: { tail: TailControl; onClose: () => void }) {
  const [text, setText] = useState('')
  useEffect(() => {
    tail.change({ wantsFields: true })
    return () => tail.change({ wantsFields: false })
  }, [])
  const names = columnNames(tail)
  const seen = new Map(tail.snapshot?.fields.map(({ path, example }) => [path, example]))
  const paths = [...new Set([...seen.keys(), ...names])].filter((path) => folded(path).includes(folded(text)))
  // If no known field matches, offer the typed text. The known fields come from a sample of records, which can miss rare ones.
  const offered = paths.length === 0 && text !== '' ? [text] : paths
  const choose = (columns: TailControl['columns']) => {
    setView(columnsView(columns))
    onClose()
  }
  return (
    <Dialog label="Columns" class="columns-dialog" onClose={onClose}>
      <div class="stack">
        <h2>Columns</h2>
        <input
          class="input mono"
          aria-label="Field"
          placeholder="Find a field, or type its path"
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
          onKeyDown={({ key }) => key === 'Enter' && offered[0] && toggleColumn(names, offered[0])}
        />
        <div class="field-choices mono">
          {offered.map((path) => (
            <label key={path}>
              <input
                type="checkbox"
                checked={names.includes(path)}
                onChange={() => toggleColumn(names, path)}
              />
              <ExactText text={path} />
              <span class="faint" aria-hidden="true">
                {seen.has(path) && <ExactText text={seen.get(path)} />}
              </span>
            </label>
          ))}
          {offered.length === 0 && <p class="muted">The records that were sampled have no JSON fields.</p>}
        </div>
        <div class="row">
          <Button look="primary" onClick={onClose}>
            Done
          </Button>
          <span class="grow" />
          <Button onClick={() => choose('automatic')}>Automatic</Button>
          <Button onClick={() => choose([])}>Whole value</Button>
        </div>
      </div>
    </Dialog>
  )
}
