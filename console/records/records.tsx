import { curlOf } from '../../src/snippets/curl.ts'
import { isLoggedIn } from '../api/caller.ts'
import { currentBroker } from '../api/connection.ts'
import type { Schemas } from '../api/types.ts'
import { Button, CodeLine } from '../ui/controls.tsx'
import { setView, view } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { Empty, ProblemNote, Waiting } from '../ui/states.tsx'
import { useWidth } from '../ui/use-width.ts'
import { positionIn, positionText, queryIn } from './address.ts'
import { openProduce } from './produce/produce.tsx'
import { Progress } from './progress.tsx'
import { RecordList } from './record-list.tsx'
import { RecordPanel } from './record-panel.tsx'
import { TimeBar } from './time-bar.tsx'
import { Toolbar } from './toolbar.tsx'
import { useTail, type TailControl } from './use-tail.ts'

/** A narrower list gives each record two lines. */
const ONE_LINE_WIDTH_MIN = 640

/** The Records tab of a topic. */
export function Records({ topic }: { topic: Schemas['Topic'] }) {
  const [ref, width] = useWidth()
  const isNarrow = width < ONE_LINE_WIDTH_MIN
  const wantsColumns = view.value.get('view') !== 'json'
  const tail = useTail(queryIn(topic.name, view.value), wantsColumns && !isNarrow)
  const open = positionIn(view.value.get('at'))
  const closeRecord = (): void => {
    tail.change({ cursor: undefined })
    setView({ at: undefined })
    // The list is hidden behind the record on a phone, until the next frame.
    requestAnimationFrame(() =>
      ref.current?.querySelector<HTMLElement>('[role=grid]')?.focus({ preventScroll: true }),
    )
  }
  useShortcut('Escape', 'Close the record, or stop the search', () => {
    if (open !== undefined) closeRecord()
    else
      tail.change({
        cursor: undefined,
        ...(!tail.isLive && tail.snapshot?.phase === 'reading' && { isStopped: true }),
      })
  })
  const { snapshot } = tail
  return (
    <div class="records">
      <Toolbar topic={topic} tail={tail} wantsColumns={wantsColumns} />
      <TimeBar tail={tail} />
      <ProblemNote problem={snapshot?.problem} />
      <div class="records-panes panel">
        <div class="records-main" ref={ref}>
          {snapshot?.length ? (
            <RecordList
              key={tail.key}
              tail={tail}
              snapshot={snapshot}
              isNarrow={isNarrow}
              open={open && positionText(open)}
            />
          ) : (
            <div class="records-none">
              <NoRows tail={tail} />
            </div>
          )}
          <Progress tail={tail} />
        </div>
        {open && <RecordPanel key={positionText(open)} topic={topic} position={open} onClose={closeRecord} />}
      </div>
    </div>
  )
}

function NoRows({ tail: { snapshot, query, isLive } }: { tail: TailControl }) {
  if (snapshot?.problem !== undefined) return null
  if (snapshot === undefined || snapshot.phase === 'starting' || snapshot.phase === 'reading')
    return <Waiting lines={8} />
  const { topic, partition, filter } = query
  if (filter !== '' && isLive)
    return (
      <Empty title="None of the latest records matches">
        <p class="muted">New records appear here if they match.</p>
        <Button onClick={() => setView({ from: 'earliest' })}>Search the whole topic</Button>
      </Empty>
    )
  if (filter !== '')
    return (
      <Empty title={snapshot.phase === 'paused' ? 'No record has matched so far' : 'No record matches'} />
    )
  if (!isLive) return <Empty title="There are no records in this range" />
  const target = {
    baseUrl: currentBroker.value.url,
    path: `/v1/topics/${topic}/records`,
    query: { partition },
  }
  return (
    <Empty title={partition === undefined ? 'No records yet' : `Partition ${partition} has no records yet`}>
      <p class="muted">Produce one, and it appears here at once.</p>
      <CodeLine code={curlOf({ ...target, method: 'POST', body: 'hello', needsKey: isLoggedIn.value })} />
      <Button needs={['produce', { topic }]} onClick={() => openProduce()}>
        Produce a record
      </Button>
    </Empty>
  )
}
