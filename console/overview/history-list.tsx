import { useMemo } from 'preact/hooks'
import type { Cluster } from '../api/cluster-state.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Section } from '../ui/layout.tsx'
import { fragmentOf, ROOT } from '../ui/links.ts'
import { view } from '../ui/router.ts'
import { clockText, dateTimeText, inputTime, zoneName } from '../ui/time.ts'
import { historyOf, type Part } from './history.ts'

const LINES = { recent: 8, all: 200 }

export function HistoryList({ state }: { state: Cluster }) {
  const lines = useMemo(() => historyOf(state.events), [state.events])
  const isAll = view.value.get('events') === 'all'
  const today = inputTime(Date.now()).slice(0, 10)
  const aside = (
    <>
      <span>Times in {zoneName()}</span>
      {lines.length > LINES.recent && (
        <a class="link muted" href={ROOT + fragmentOf({ events: isAll ? undefined : 'all' })}>
          {isAll ? 'Show fewer' : 'Show all'}
        </a>
      )}
    </>
  )
  return (
    <Section title="What happened" aside={aside}>
      <ol class="history">
        {lines
          .slice(0, isAll ? LINES.all : LINES.recent)
          .map(({ time, broker, isDown = false, text, note }) => (
            <li>
              <time class="mono faint" dateTime={time} title={dateTimeText(time)}>
                {inputTime(time).startsWith(today)
                  ? clockText(time)
                  : inputTime(time).slice(5, 16).replace('T', ' ')}
              </time>
              <span aria-hidden="true">{broker && <BrokerMark broker={broker} isDown={isDown} />}</span>
              <p>{text.map(partOf)}</p>
              {note && <p class="small faint">{partOf(note)}</p>}
            </li>
          ))}
      </ol>
    </Section>
  )
}

function partOf(part: Part) {
  return typeof part === 'string' ? part : <a href={part.href}>{part.text}</a>
}
