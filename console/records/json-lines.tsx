import { Icon } from '../ui/icon.tsx'
import { Tokens } from './tokens.tsx'
import { unquoted } from '../../src/base/filter/fields.ts'
import type { Line } from './values/tree.ts'

/** The deepest indentation that is shown. More would leave no space for the text. */
const INDENTS_MAX = 12

export interface FieldActions {
  readonly columns: readonly string[]
  /** Filters the list by a field's value. If `path` is undefined, `value` is a record key. */
  readonly onFilter: (path: string | undefined, value: string) => void
  /** Shows the records that contain this word, whatever the filter was. */
  readonly onSearch: (word: string) => void
  readonly onColumn: (path: string) => void
}

interface JsonLinesProps {
  lines: readonly Line[]
  actions: FieldActions
  onToggle: (index: number) => void
}

export function JsonLines({ lines, actions, onToggle }: JsonLinesProps) {
  return (
    <div class="json-lines mono">
      {lines.map(({ index, depth, tokens, field, isFolded }) => (
        <div
          key={index}
          class="has-actions"
          style={{ '--depth': Math.min(depth, INDENTS_MAX) }}
          tabIndex={-1}
        >
          {isFolded !== undefined && (
            <button
              type="button"
              class="fold"
              aria-label={`Fold ${tokens[0]!.text}`}
              aria-expanded={!isFolded}
              onClick={() => onToggle(index)}
            >
              <Icon name="forward" size={12} />
            </button>
          )}
          <Tokens tokens={tokens} />
          {field && <Actions actions={actions} path={field.path} value={unquoted(field.text)} isField />}
        </div>
      ))}
    </div>
  )
}

interface ActionsProps {
  actions: FieldActions
  path: string | undefined
  value: string
  isField?: boolean
}

/** The filter and column buttons of a field. They appear while its line is hovered or focused. */
export function Actions({ actions, path, value, isField = false }: ActionsProps) {
  const name = path ?? 'key'
  const column = actions.columns.includes(name) ? 'Remove column' : 'Add column'
  return (
    <span class="line-actions">
      <button
        type="button"
        aria-label={`Filter by this ${name}`}
        onClick={() => actions.onFilter(path, value)}
      >
        Filter by this
      </button>
      {isField && (
        <button
          type="button"
          class="wide-only"
          aria-label={`${column} ${name}`}
          onClick={() => actions.onColumn(name)}
        >
          {column}
        </button>
      )}
    </span>
  )
}
