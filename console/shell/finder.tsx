import { useEffect, useState } from 'preact/hooks'
import { Dialog } from '../ui/dialog.tsx'
import { Icon } from '../ui/icon.tsx'
import { go } from '../ui/router.ts'
import { search, type Match } from './search.ts'

const TYPING_MS = 80

/** The latest matches, and the text that they belong to. */
function useMatches(text: string) {
  const [found, setFound] = useState<{ text?: string; matches: readonly Match[] }>({ matches: [] })
  useEffect(() => {
    const abort = new AbortController()
    const run = async (): Promise<void> => {
      const result = await search(text.trim(), abort.signal)
      if (abort.signal.aborted) return
      setFound({ text, matches: result })
    }
    const timer = setTimeout(() => void run(), TYPING_MS)
    return () => {
      abort.abort()
      clearTimeout(timer)
    }
  }, [text])
  return found
}

export function Finder({ onClose }: { onClose: () => void }) {
  const [text, setText] = useState('')
  const found = useMatches(text)
  const [selected, setSelected] = useState(0)
  const [isEntered, setEntered] = useState(false)
  const { matches } = found
  // After Enter, open the selected match only once the results for the full text have arrived. A fast typist is ahead of them.
  useEffect(() => {
    if (!isEntered || found.text !== text) return
    setEntered(false)
    const match = matches[selected]
    if (match === undefined) return
    onClose()
    go(match.href)
  }, [isEntered, found])
  useEffect(() => {
    document.getElementById(`match-${selected}`)?.scrollIntoView({ block: 'nearest' })
  }, [selected])

  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: matches.length - 1 }[event.key]
    if (event.key === 'Enter') setEntered(true)
    else if (step !== undefined && matches.length > 0) setSelected((selected + step) % matches.length)
    else return
    event.preventDefault()
  }
  return (
    <Dialog label="Search" class="finder" onClose={onClose}>
      <div class="search">
        <Icon name="search" />
        <input
          role="combobox"
          aria-label="Search"
          aria-controls="matches"
          aria-expanded={matches.length > 0}
          aria-activedescendant={matches.length > 0 ? `match-${selected}` : undefined}
          placeholder="A topic, a group, flights/2/6302, or the docs"
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => {
            setText(currentTarget.value)
            setSelected(0)
          }}
          onKeyDown={onKeyDown}
        />
      </div>
      <div id="matches" role="listbox" aria-label="Matches" hidden={matches.length === 0}>
        {matches.map(({ kind, title, detail, href }, index) => (
          <a
            id={`match-${index}`}
            role="option"
            aria-selected={index === selected}
            href={href}
            onClick={onClose}
            onMouseMove={() => setSelected(index)}
          >
            <span class="grow">
              {title}
              <small>{detail}</small>
            </span>
            <small>{kind}</small>
          </a>
        ))}
      </div>
      {matches.length === 0 && found.text !== undefined && (
        <p role="status">Nothing matches “{found.text}”.</p>
      )}
    </Dialog>
  )
}
