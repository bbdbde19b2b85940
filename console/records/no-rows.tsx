import { plural } from '../../src/base/display/words.ts'
import { curlOf } from '../snippets/curl.ts'
import { isLoggedIn } from '../api/caller.ts'
import { currentBroker } from '../api/connection.ts'
import { Button, CodeLine } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { docsLink } from '../ui/links.ts'
import { setView } from '../ui/router.ts'
import { Empty, Waiting } from '../ui/states.tsx'
import { openProduce } from './produce/produce.tsx'
import { scopeText } from './range.ts'
import { isSearch, timeIn, type Reasons, type TailQuery } from './tail/messages.ts'
import type { TailControl } from './use-tail.ts'
import type { Miss } from './values/misses.ts'
import { prefixTerm } from './values/terms.ts'

/** Shown in place of an empty list. It says what was searched, why nothing matched, and where else to look. */
export function NoRows({
  tail: { snapshot, query, isLive },
  isRestoring,
}: {
  tail: TailControl
  isRestoring: boolean
}) {
  if (snapshot?.problem !== undefined) return null
  if (snapshot === undefined || snapshot.phase === 'starting' || snapshot.phase === 'reading')
    return <Waiting lines={8} />
  const { partition, from, to, key, filter, clock } = query
  const { phase, reasons } = snapshot
  if (isLive && !isSearch(query) && phase !== 'paused')
    return isRestoring ? (
      <Empty title="No records have been copied here yet" />
    ) : snapshot.isComplete ? (
      <Empty title="There are no records, and the topic is closed" />
    ) : (
      <NoRecords query={query} hadRecords={snapshot.startSum > 0} />
    )
  const isTimed = timeIn(from) !== undefined
  const isPart = !isLive && (from !== 'earliest' || to !== undefined)
  const everywhere = { from: isSearch(query) ? undefined : 'earliest', to: undefined, partition: undefined }
  const title = isSearch(query) ? 'No record matches' : 'There are no records'
  return (
    <Empty
      title={
        phase === 'paused' ? 'No record has matched so far' : `${title}${isPart ? ' in this range' : ''}`
      }
    >
      {isSearch(query) && phase !== 'paused' && (
        <p class="muted">
          The search has covered all records {scopeText(query)}.
          {key !== '' && (
            <>
              {' '}
              A key must be exactly <Code text={key} />, also in its case.
            </>
          )}
        </p>
      )}
      {reasons !== undefined && reasons.count > 0 && <Explanation reasons={reasons} filter={filter} />}
      {isTimed && clock === 'stored' && (
        <p class="muted">
          A range uses the time at which records were stored. A producer can give a record another time.
        </p>
      )}
      {isLive && !snapshot.isComplete && <p class="muted">New records appear here if they match.</p>}
      <div class="row">
        {key !== '' && (
          <Button onClick={() => setView({ key: undefined, filter: `${filter} ${prefixTerm(key)}`.trim() })}>
            Search for keys that begin like this
          </Button>
        )}
        {isTimed && clock === 'stored' && (
          <Button onClick={() => setView({ clock: 'producer' })}>Use the producer’s time</Button>
        )}
        {(isPart || partition !== undefined) && (
          <Button onClick={() => setView(everywhere)}>
            {isSearch(query) ? 'Search' : 'Read'} the whole topic
          </Button>
        )}
      </div>
    </Empty>
  )
}

function Explanation({ reasons: { count, misses, binary }, filter }: { reasons: Reasons; filter: string }) {
  return (
    <>
      {misses.length > 0 && <p class="muted">A look at {plural(count, 'record')} suggests why.</p>}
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
    method: 'POST',
    needsKey: isLoggedIn.value,
  }
  const what = partition === undefined ? 'No records' : `Partition ${partition} has no records`
  return (
    <Empty title={`${what} ${hadRecords ? 'left' : 'yet'}`}>
      <p class="muted">
        {hadRecords && 'The earlier ones have expired or were removed. '}Produce one, and it appears here at
        once.
      </p>
      <Button needs={['produce', { topic }]} onClick={() => openProduce()}>
        Produce a record
      </Button>
      <CodeLine code={curlOf({ ...target, body: 'hello' })} />
      <p class="muted">
        Or <a href={docsLink('log-shippers')}>ship a log file</a>. Each line becomes a record.
      </p>
      <CodeLine code={curlOf({ ...target, path: `/v1/topics/${topic}/lines`, file: 'app.log' })} />
    </Empty>
  )
}
