import { plural } from '../../src/base/display/words.ts'
import { Button } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { searchedText } from './range.ts'
import { isSearch, type Snapshot, type TailQuery } from './tail/messages.ts'
import { PAGE_ROWS, type TailControl } from './use-tail.ts'

/** The line below the list: how much has been read, what has not, and how to get more. `older` counts offsets. */
export function Progress({ tail, older }: { tail: TailControl; older: number }) {
  const { snapshot, isLive, query } = tail
  if (snapshot === undefined || snapshot.phase === 'starting') return <div class="records-progress" />
  const { phase, received, total, history, isFull } = snapshot
  const isScan = isSearch(query) || snapshot.outside > 0
  const isRecent = isLive && history === undefined
  const more = () =>
    tail.change({ wanted: (history ?? snapshot).found + PAGE_ROWS, ...(!isLive && { isStopped: false }) })
  // The progress bar's value, if known. A search by key alone uses the index, so its scanned count does not show how much remains.
  const done =
    history === undefined ? received : query.filter === '' || query.hasGaps ? undefined : history.scanned
  const counts = isLive ? liveText(snapshot, query, older) : readText(snapshot, query, isScan)
  const notes: string[] = []
  if (isRecent && older > 0) notes.push(`${plural(older, 'older record is', 'older records are')} not listed`)
  if (snapshot.isComplete && phase === 'following') notes.push('The topic is closed, so no more will come')
  return (
    <div class="records-progress small muted">
      <p class="grow">{notes.length === 0 ? counts : `${[counts, ...notes].join('. ')}.`}</p>
      {(isRecent && received > 0) || isFull ? (
        <Button look="small plain" onClick={() => setView({ from: 'earliest' })}>
          {isScan ? 'Search' : 'Read'} from the start
        </Button>
      ) : phase === 'reading' && isScan ? (
        <>
          <progress
            aria-label="Search"
            {...(done !== undefined && { value: done, max: isLive ? older : total })}
          />
          <Button look="small" onClick={tail.stop}>
            Stop <kbd aria-hidden="true">Esc</kbd>
          </Button>
        </>
      ) : (
        phase === 'paused' && (
          <Button look="small" onClick={more}>
            Continue
          </Button>
        )
      )}
    </div>
  )
}

function liveText(
  { received, found, skipped, isFull, dropped, length, history }: Snapshot,
  query: TailQuery,
  older: number,
): string {
  const count = found + (history?.found ?? 0)
  const parts = [
    isSearch(query)
      ? `${countText(count)} found`
      : `${plural(history ? count : received, 'record')} received`,
  ]
  if (isSearch(query) && history !== undefined) {
    const { isDone, scanned } = history
    const part =
      query.hasGaps || query.filter === ''
        ? plural(scanned, 'record')
        : `${countText(Math.min(scanned, older))} of ${plural(older, 'record')}`
    parts.unshift(isDone ? 'All records searched' : `${part} searched from the newest`)
  }
  if (skipped > 0) parts.push(`${countText(skipped)} skipped`)
  if (dropped > 0 || isFull) parts.push(`the newest ${countText(length)} are listed`)
  else if (!isSearch(query) && history?.isDone === false) parts.push('older ones follow')
  return parts.join(', ')
}

function readText(snapshot: Snapshot, query: TailQuery, isScan: boolean): string {
  const { phase, received, matched, found, total, skipped, dropped, length } = snapshot
  const isPart = received + skipped < total
  const all = `${isPart && query.hasGaps ? 'up to ' : ''}${plural(Math.max(total, received), 'record')}`
  const parts = isScan
    ? [searchedText(query, received, total), `${countText(matched)} found${isPart ? ' so far' : ''}`]
    : [`${found < total ? `${countText(found)} of ${all}` : all} read`]
  if (skipped > 0) parts.push(`${countText(skipped)} left the topic before they were read`)
  if (dropped > 0) parts.push(`${countText(dropped + 1)} to ${countText(dropped + length)} are listed`)
  else if (isScan && found < matched && phase === 'paused')
    parts.push(`the first ${countText(found)} are listed`)
  if (phase === 'following' && !snapshot.isComplete) parts.push('waiting for new ones')
  return parts.join(', ')
}
