import { curlOf } from '../snippets/curl.ts'
import { isLoggedIn } from '../api/caller.ts'
import { currentBroker } from '../api/connection.ts'
import { Button, CodeLine } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { plural } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { Empty, Waiting } from '../ui/states.tsx'
import { openProduce } from './produce/produce.tsx'
import { scopeText } from './range.ts'
import { timeIn, type Snapshot, type TailQuery } from './tail/messages.ts'
import type { TailControl } from './use-tail.ts'
import type { Miss } from './values/misses.ts'

/** An empty list says where it has looked, why it found nothing there, and where else to look. */
export function NoRows({ tail: { snapshot, query, isLive }, older }: { tail: TailControl; older: number }) {
  if (snapshot?.problem !== undefined) return null
  if (snapshot === undefined || snapshot.phase === 'starting' || snapshot.phase === 'reading')
    return <Waiting lines={8} />
  const { partition, from, to, filter, clock } = query
  if (isLive && filter === '') return <NoRecords query={query} hadRecords={snapshot.startSum > 0} />
  const looked = snapshot.received - snapshot.outside
  const isTimed = timeIn(from) !== undefined
  const isPart = isLive ? older > 0 : from !== 'earliest' || to !== undefined
  const everywhere = { from: 'earliest', to: undefined, partition: undefined }
  return (
    <Empty title={older > 0 ? 'No match among the latest records' : titleOf(snapshot, isPart)}>
      {looked > 0 && (
        <p class="muted">
          The search has covered {older > 0 && 'the latest '}
          {plural(looked, 'record')} {scopeText(query)}.
        </p>
      )}
      {looked > 0 && <Reasons snapshot={snapshot} filter={filter} />}
      {isTimed && clock === 'stored' && (
        <p class="muted">
          A range uses the time at which records were stored. A producer can give a record another time.
        </p>
      )}
      {isLive && <p class="muted">New records appear here if they match.</p>}
      <div class="row">
        {isTimed && clock === 'stored' && (
          <Button onClick={() => setView({ clock: 'producer' })}>Use the producer’s time</Button>
        )}
        {(isPart || partition !== undefined) && (
          <Button look={isLive ? 'primary' : ''} onClick={() => setView(everywhere)}>
            {filter === '' ? 'Read' : 'Search'} the whole topic
          </Button>
        )}
      </div>
    </Empty>
  )
}

function titleOf({ phase, received, outside }: Snapshot, isPart: boolean): string {
  if (phase === 'paused') return 'No record has matched so far'
  if (received === outside) return isPart ? 'There are no records in this range' : 'There are no records'
  return isPart ? 'No record matches in this range' : 'No record matches'
}

function Reasons({ snapshot: { misses, binary }, filter }: { snapshot: Snapshot; filter: string }) {
  return (
    <>
      {misses.map((miss) => (
        <Reason miss={miss} filter={filter} />
      ))}
      {misses.length === 0 && (
        <p class="muted">Each term matches some record, but no record meets them all.</p>
      )}
      {binary > 0 && (
        <p class="muted">
          {plural(binary, 'value is', 'values are')} binary, and could be searched only for plain text.
        </p>
      )}
    </>
  )
}

const Code = ({ text }: { text: string }) => (
  <code>
    <ExactText text={text} />
  </code>
)

function Reason({ miss, filter }: { miss: Miss; filter: string }) {
  const { source, subject, name, isNegated, examples, instead } = miss
  const term = <Code text={source} />
  const values = examples.map((text, index) => [index > 0 && ', ', <Code text={text} />])
  const correct = () => setView({ filter: ` ${filter} `.replace(` ${source} `, () => ` ${instead} `).trim() })
  return (
    <p class="muted">
      {isNegated ? (
        <>{term} excludes all of them.</>
      ) : subject === 'text' ? (
        <>None of them contains {term}.</>
      ) : examples.length > 0 ? (
        <>
          None of them has {term}. They have values such as {values}.
        </>
      ) : (
        <>They have no {subject === 'key' ? 'key' : ['field ', <Code text={name} />]}.</>
      )}{' '}
      {instead !== undefined && (
        <button type="button" class="suggestion" onClick={correct}>
          Did you mean <Code text={instead} />?
        </button>
      )}
    </p>
  )
}

function NoRecords({ query: { topic, partition }, hadRecords }: { query: TailQuery; hadRecords: boolean }) {
  const target = {
    baseUrl: currentBroker.value.url,
    path: `/v1/topics/${topic}/records`,
    query: { partition },
  }
  const what = partition === undefined ? 'No records' : `Partition ${partition} has no records`
  return (
    <Empty title={`${what} ${hadRecords ? 'left' : 'yet'}`}>
      <p class="muted">
        {hadRecords && 'The earlier ones have expired or were trimmed. '}Produce one, and it appears here at
        once.
      </p>
      <CodeLine code={curlOf({ ...target, method: 'POST', body: 'hello', needsKey: isLoggedIn.value })} />
      <Button needs={['produce', { topic }]} onClick={() => openProduce()}>
        Produce a record
      </Button>
    </Empty>
  )
}
