import { useRef, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { CodeLine } from '../ui/controls.tsx'
import { decimalText } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { PageHead } from '../ui/layout.tsx'
import { transactionsLink } from '../ui/links.ts'
import { PAGE_SIZE, Pager, usePages } from '../ui/pager.tsx'
import { setView, view } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { CreateTopic, CreateTopicButton, EXAMPLE_NAME } from './create-topic.tsx'
import { sizeText } from './sentences.ts'
import { TopicTable } from './topic-table.tsx'

const REFRESH_MS = 2_000
/** The broker sorts all topics for each page, so a long list is refreshed less often. */
const LONG_LIST = { partitions: 2_000, refreshMs: 10_000 }
const ORDERS = { activity: 'most active', name: 'name', records: 'most records', size: 'largest' }
type Order = keyof typeof ORDERS

export function TopicList() {
  const search = view.value.get('search') ?? ''
  const sort =
    (Object.keys(ORDERS) as Order[]).find((order) => order === view.value.get('sort')) ?? 'activity'
  const { query, pager } = useTopicPages(search.trim(), sort)
  const [isCreating, setCreating] = useState(false)
  const create = () => setCreating(true)
  const totals = query.data?.totals
  const isEmpty = totals?.topics === 0 && query.data?.search === '' && search === ''
  const noun = query.data?.search ? 'matching topic' : 'topic'
  return (
    <>
      <PageHead
        title={totals?.topics ? plural(totals.topics, noun) : 'Topics'}
        lead={!isEmpty && <Totals totals={totals} />}
      >
        {!isEmpty && (
          <div class="row">
            <a class="button" href={transactionsLink()}>
              Transactions
            </a>
            <CreateTopicButton onClick={create} />
          </div>
        )}
      </PageHead>
      {!isEmpty && <Toolbar search={search} sort={sort} />}
      <Loaded query={query} lines={6}>
        {({ items, page, search: found }) => (
          <>
            {items.length > 0 ? (
              <TopicTable topics={items} />
            ) : isEmpty ? (
              <NoTopics onCreate={create} />
            ) : (
              page === 0 && <Empty title={`No topic has “${found}” in its name`} />
            )}
            <Pager {...pager} total={totals?.topics ?? 0} />
          </>
        )}
      </Loaded>
      {isCreating && <CreateTopic onClose={() => setCreating(false)} />}
    </>
  )
}

function useTopicPages(search: string, sort: Order) {
  const query = { stats: 'true', search, sort, limit: PAGE_SIZE } as const
  return usePages(
    `${sort} ${search}`,
    async (page, signal) => ({
      ...(await body(api.GET('/v1/topics', { params: { query: { ...query, ...page } }, signal }))),
      search,
    }),
    (shown) => ((shown?.totals?.partitions ?? 0) > LONG_LIST.partitions ? LONG_LIST.refreshMs : REFRESH_MS),
  )
}

function Totals({ totals }: { totals: Schemas['TopicTotals'] | undefined }) {
  // A blank line keeps the search field in place while the user types.
  if (!totals?.topics) return <br />
  const { records, hasGaps, partitions, sizeBytes, recordsPerSecond, missingPartitions } = totals
  return (
    <>
      {hasGaps && 'Up to '}
      {plural(records, 'record')} in {plural(partitions, 'partition')},{' '}
      {sizeText(sizeBytes, totals.archivedBytes)}.{' '}
      {recordsPerSecond > 0 && `${decimalText(recordsPerSecond)} records arrive per second. `}
      {missingPartitions > 0 && (
        <span class="trouble">
          This omits {plural(missingPartitions, 'partition')} whose brokers do not respond.
        </span>
      )}
    </>
  )
}

function Toolbar({ search, sort }: { search: string; sort: Order }) {
  const input = useRef<HTMLInputElement>(null)
  useShortcut('f', 'Search the topics', () => input.current?.focus())
  return (
    <div class="topic-tools row">
      <label class="input grow">
        <Icon name="search" />
        <input
          ref={input}
          type="search"
          aria-label="Search by name"
          placeholder="Name"
          maxLength={249}
          autocapitalize="off"
          spellcheck={false}
          value={search}
          onInput={(event) => setView({ search: event.currentTarget.value }, { replace: true })}
        />
      </label>
      <label class="input">
        Sort
        <select value={sort} onChange={(event) => setView({ sort: event.currentTarget.value })}>
          {Object.entries(ORDERS).map(([order, text]) => (
            <option value={order}>{text}</option>
          ))}
        </select>
      </label>
    </div>
  )
}

function NoTopics({ onCreate }: { onCreate: () => void }) {
  return (
    <Empty title="No topics yet">
      <p class="muted">
        A topic is a named log of records. Create one with this command, or with the button.
      </p>
      <CodeLine code={curlFor(`PUT /v1/topics/${EXAMPLE_NAME}`)} />
      <CreateTopicButton onClick={onCreate} />
    </Empty>
  )
}
