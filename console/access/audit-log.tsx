import { useRef, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import type { AuditEvent } from '../../src/services/access/audit/events.ts'
import { AUDIT_TOPIC } from '../../src/base/topic.ts'
import { api, body } from '../api/client.ts'
import { problemIn } from '../api/problem.ts'
import { useQuery } from '../api/hooks.ts'
import { Button, Segmented } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'
import { docsLink } from '../ui/links.ts'
import { setView, view } from '../ui/router.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { dateTimeText, zoneName } from '../ui/time.ts'
import { SearchField } from './search-field.tsx'
import { actionText, mentions, targetText } from './sentences.ts'

const REFRESH_MS = 3_000
/** The log is read backwards in steps of this many events. */
const STEP = 1_000
const ROWS_STEP = 100
const OUTCOMES = [
  ['', 'All'],
  ['done', 'Done'],
  ['refused', 'Refused'],
  ['failed', 'Failed'],
] as const

type Entry = AuditEvent & { readonly offset: number; readonly time: string; readonly broker: number }

/** The newest `depth` events, newest first, and how many older ones there are. Each event is downloaded once. */
function useEvents(depth: number) {
  const known = useRef(new Map<number, Entry>()).current
  const load = async (signal: AbortSignal) => {
    const path = { topic: AUDIT_TOPIC, partition: 0 }
    const read = (from: string, limit: number) =>
      body(
        api.GET('/v1/topics/{topic}/partitions/{partition}/records', {
          params: { path, query: { from, limit } },
          signal,
        }),
      )
    const end = await read('latest', 1).catch((error: unknown) => {
      // Treat a missing audit topic as empty. It is created a moment after the cluster's first access key.
      if (problemIn(error).code === 'topic-not-found') return { nextOffset: 0, logStart: 0 }
      throw error
    })
    const { nextOffset, logStart = 0 } = end
    const first = Math.max(logStart, nextOffset - depth)
    for (let next = first; next < nextOffset;) {
      if (known.has(next)) next++
      else {
        const { records, nextOffset: after } = await read(String(next), STEP)
        for (const { offset, value } of records) known.set(offset, { ...(value as Entry), offset })
        next = Math.max(after, next + 1)
      }
    }
    for (const offset of known.keys()) if (offset < first) known.delete(offset)
    const events = [...known.values()].sort((a, b) => b.time.localeCompare(a.time) || b.offset - a.offset)
    return { events, olderCount: first - logStart, depth }
  }
  return useQuery('audit', load, REFRESH_MS)
}

export function AuditLog() {
  const [depth, setDepth] = useState(STEP)
  const [rowsMax, setRowsMax] = useState(ROWS_STEP)
  const query = useEvents(depth)
  const search = view.value.get('search') ?? ''
  const outcome = view.value.get('outcome') ?? ''
  const readOlder = (): void => {
    setDepth(depth + 5 * STEP)
    query.reload()
  }
  return (
    <Loaded query={query} lines={8}>
      {({ events, olderCount, depth: loadedDepth }) => {
        const found = events.filter(
          (event) => (outcome === '' || event.outcome === outcome) && mentions(event, search),
        )
        const all = `${olderCount > 0 ? 'the newest' : 'all'} ${plural(events.length, 'event')}`
        return (
          <div class="stack">
            <div class="row">
              <SearchField label="Find an event" placeholder="Caller, topic, address or request id" />
              <Segmented<string>
                label="Outcome"
                options={OUTCOMES}
                value={outcome}
                onChange={(next) => setView({ outcome: next })}
              />
              <p class="small muted" role="status">
                {found.length === events.length
                  ? `Showing ${all}.`
                  : `${countText(found.length)} of ${all} ${found.length === 1 ? 'matches' : 'match'}.`}
              </p>
              {olderCount > 0 && (
                <Button look="small" disabled={loadedDepth < depth} onClick={readOlder}>
                  Read older events ({countText(olderCount)} left)
                </Button>
              )}
            </div>
            {events.length === 0 && <Empty title="No events yet" />}
            {found.length > 0 && (
              <div class="audit">
                <div class="columns-head small faint wide-only" aria-hidden="true">
                  <span>Time, {zoneName()}</span>
                  <span>Who</span>
                  <span>What</span>
                  <span>Outcome</span>
                </div>
                {found.slice(0, rowsMax).map((event) => (
                  <Row key={event.offset} event={event} />
                ))}
              </div>
            )}
            {found.length > rowsMax && (
              <div>
                <Button onClick={() => setRowsMax(rowsMax + ROWS_STEP)}>
                  Show more ({countText(found.length - rowsMax)} left)
                </Button>
              </div>
            )}
            <p class="small faint">
              Changes and refusals are kept for 90 days. Producing and reading are recorded only if they are
              refused. <a href={docsLink('audit')}>What the fields mean</a>
            </p>
          </div>
        )
      }}
    </Loaded>
  )
}

function Row({ event: { offset: _offset, ...event } }: { event: Entry }) {
  const { time, name, principal, address, outcome, scope, code, count } = event
  const reason = scope ? `needs ${scope}` : code
  return (
    <details>
      <summary>
        <span class="muted">{dateTimeText(time).replace(/\.\d+ .*/, '')}</span>
        <span>
          {name ?? principal ?? (address === undefined ? `Broker ${event.broker}` : 'Unknown')}{' '}
          <span class="small faint">{address}</span>
        </span>
        <span>
          {actionText(event)} <code>{targetText(event)}</code>
        </span>
        <span class={outcome === 'done' ? 'muted' : outcome === 'refused' ? 'trouble' : 'attention'}>
          {outcome}
          {count !== undefined && ` ${plural(count, 'more time')}`}
          {reason && `: ${reason}`}
        </span>
      </summary>
      <pre>{JSON.stringify(event, null, 2)}</pre>
    </details>
  )
}
