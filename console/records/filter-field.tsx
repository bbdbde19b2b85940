import { useEffect, useRef, useState } from 'preact/hooks'
import { Icon } from '../ui/icon.tsx'
import { setView, view } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { parseFilter } from '../../src/base/filter/parse.ts'

const TYPING_MS = 300

const EXAMPLES = [
  ['delay>60', 'compares a field'],
  ['origin:ORD', 'equals, in any case'],
  ['user.name:A*', 'nested field, wildcard'],
  ['paidAt:2026-01-31', 'any time of that day'],
  ['-origin:PHX', 'excludes'],
  ['key:LI*', 'the key'],
  ['header.source:usgs', 'a header'],
  ['"some text"', 'anywhere in the record'],
]

/** The filter's input field. It applies when the user pauses typing. An invalid filter leaves the last valid one in effect. */
export function FilterField() {
  const applied = view.value.get('filter') ?? ''
  const [text, setText] = useState(applied)
  const [settled, setSettled] = useState(applied)
  const input = useRef<HTMLInputElement>(null)
  // While true, edits replace the browser's history entry, so that Back returns to the previous filter and not to a half-typed one.
  const isTyping = useRef(false)
  const apply = (): void => {
    setSettled(text)
    if (text === applied || !('terms' in parseFilter(text))) return
    setView({ filter: text }, { replace: isTyping.current })
    isTyping.current = document.activeElement === input.current
  }
  useEffect(() => {
    if (text !== applied) isTyping.current = false
    setText(applied)
  }, [applied])
  useEffect(() => {
    const timer = setTimeout(apply, TYPING_MS)
    return () => clearTimeout(timer)
  }, [text])
  useShortcut('f', 'Filter the records', () => input.current?.select())
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    if (key === 'Enter') apply()
    if (key === 'Escape' || (key === 'Enter' && 'terms' in parseFilter(text))) input.current?.blur()
  }
  const parsed = parseFilter(text)
  const mistake = text === settled && 'mistake' in parsed ? parsed.mistake : undefined
  return (
    <div class="filter-field">
      <label class="input" data-invalid={mistake !== undefined}>
        <Icon name="search" />
        <input
          ref={input}
          class="mono"
          aria-label="Filter"
          aria-describedby="filter-help"
          aria-invalid={mistake !== undefined}
          placeholder="Filter: delay>60"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
          onKeyDown={onKeyDown}
          onBlur={() => (isTyping.current = false)}
        />
        {text === '' && (
          <kbd class="wide-only small faint" aria-hidden="true">
            f
          </kbd>
        )}
      </label>
      <Help isEmpty={text === ''} mistake={mistake} isFiltered={applied !== '' && applied !== text} />
    </div>
  )
}

function Help({
  isEmpty,
  mistake,
  isFiltered,
}: {
  isEmpty: boolean
  mistake: string | undefined
  isFiltered: boolean
}) {
  return (
    <div id="filter-help" class="panel small">
      {mistake !== undefined && (
        <p class="trouble" role="alert">
          {mistake} {isFiltered ? 'The list still has the last filter.' : 'The list is not filtered.'}
        </p>
      )}
      {isEmpty && (
        <dl>
          {EXAMPLES.map(([example, meaning]) => (
            <>
              <dt class="mono">{example}</dt>
              <dd class="muted">{meaning}</dd>
            </>
          ))}
        </dl>
      )}
    </div>
  )
}
