import { Button } from '../ui/controls.tsx'
import { countText, plural } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import type { Snapshot } from './tail/messages.ts'
import { PAGE_ROWS, type TailControl } from './use-tail.ts'

/** The line below the list: how much has been read, and how to get more. */
export function Progress({ tail }: { tail: TailControl }) {
  const { snapshot, isLive, query } = tail
  if (snapshot === undefined || snapshot.phase === 'starting') return <div class="records-progress" />
  const { phase, received, total, found } = snapshot
  const isFiltered = query.filter !== ''
  return (
    <div class="records-progress small muted">
      <p class="grow">{isLive ? liveText(snapshot, isFiltered) : readText(snapshot, isFiltered)}</p>
      {isLive ? (
        received > 0 && (
          <Button look="small plain" onClick={() => setView({ from: 'earliest' })}>
            {isFiltered ? 'Search' : 'Read'} from the start
          </Button>
        )
      ) : phase === 'reading' && isFiltered ? (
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

function readText({ phase, received, found, total }: Snapshot, isFiltered: boolean): string {
  const all = plural(Math.max(total, received), 'record')
  const done = phase === 'following' ? ', waiting for new ones' : ''
  if (!isFiltered) return found < total ? `${countText(found)} of ${all} read` : `${all} read${done}`
  return `${received < total ? `${countText(received)} of ` : ''}${all} searched, ${countText(found)} found${done}`
}
