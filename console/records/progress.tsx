import { Button } from '../ui/controls.tsx'
import { countText, plural } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import type { Snapshot } from './tail/messages.ts'
import { PAGE_ROWS, type TailControl } from './use-tail.ts'

/** The line below the list: how much has been read, what has not, and how to get more. */
export function Progress({ tail, older }: { tail: TailControl; older: number }) {
  const { snapshot, isLive, query } = tail
  if (snapshot === undefined || snapshot.phase === 'starting') return <div class="records-progress" />
  const { phase, received, total, found } = snapshot
  const isFiltered = query.filter !== ''
  const isSearch = isFiltered || snapshot.outside > 0
  return (
    <div class="records-progress small muted">
      <p class="grow">
        {isLive ? liveText(snapshot, isFiltered) : readText(snapshot, isSearch)}
        {older > 0 && (
          <span class={isFiltered ? 'attention' : ''}>
            . {plural(older, 'older record is', 'older records are')} not {isFiltered ? 'searched' : 'listed'}
            .
          </span>
        )}
      </p>
      {isLive ? (
        received > 0 && (
          <Button look="small plain" onClick={() => setView({ from: 'earliest' })}>
            {isFiltered ? 'Search' : 'Read'} from the start
          </Button>
        )
      ) : phase === 'reading' && isSearch ? (
        <>
          <progress aria-label="Search" value={received} max={total} />
          <Button look="small" onClick={() => tail.change({ isStopped: true })}>
            Stop <kbd aria-hidden="true">Esc</kbd>
          </Button>
        </>
      ) : (
        phase === 'paused' && (
          <Button look="small" onClick={() => tail.change({ isStopped: false, wanted: found + PAGE_ROWS })}>
            Continue
          </Button>
        )
      )}
    </div>
  )
}

function liveText({ received, found, skipped, dropped, length }: Snapshot, isFiltered: boolean): string {
  const parts = [`${plural(received, 'record')} received`]
  if (isFiltered) parts.push(`${countText(found)} found`)
  if (skipped > 0) parts.push(`${countText(skipped)} skipped`)
  if (dropped > 0) parts.push(`the newest ${countText(length)} are listed`)
  return parts.join(', ')
}

function readText(snapshot: Snapshot, isSearch: boolean): string {
  const { phase, received, matched, found, total, outside, skipped, dropped, length } = snapshot
  const all = plural(Math.max(total, received), 'record')
  const partOf = (count: number) => (count < total ? `${countText(count)} of ${all}` : all)
  const parts = isSearch
    ? [
        `${partOf(received)} searched`,
        `${countText(matched)} found${received + skipped < total ? ' so far' : ''}`,
      ]
    : [`${partOf(found)} read`]
  if (outside > 0 && received - outside > matched)
    parts.splice(1, 0, `${countText(received - outside)} in the range`)
  if (skipped > 0) parts.push(`${countText(skipped)} left the topic before they were read`)
  if (dropped > 0) parts.push(`${countText(dropped + 1)} to ${countText(dropped + length)} are listed`)
  else if (isSearch && found < matched && phase === 'paused')
    parts.push(`the first ${countText(found)} are listed`)
  if (phase === 'following') parts.push('waiting for new ones')
  return parts.join(', ')
}
