import { useState } from 'preact/hooks'
import { HELD_BACK_MS } from '../../src/base/topic.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { SERVED } from '../api/served.ts'
import type { Schemas } from '../api/types.ts'
import { ageMs, transactionsText } from '../records/transaction-text.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { durationText } from '../ui/format.ts'
import { PageHead } from '../ui/layout.tsx'
import { docsLink, groupLink, ROOT, topicLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { view } from '../ui/router.ts'
import { Loaded } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'

const REFRESH_MS = 2_000
const TARGETS_SHOWN = 4

type Transaction = Schemas['OpenTransaction']

export function Transactions() {
  const topic = view.value.get('topic') ?? undefined
  const { query, pager } = usePages(
    `transactions ${topic}`,
    (page, signal) =>
      body(api.GET('/v1/transactions', { params: { query: { ...(topic && { topic }), ...page } }, signal })),
    REFRESH_MS,
  )
  const [doomed, setDoomed] = useState<string>()
  const [result, setResult] = useState<string>()
  const abort = async (): Promise<void> => {
    await api.POST('/v1/transactions/{transaction}/abort', { params: { path: { transaction: doomed! } } })
    setResult(`Transaction ${doomed} is aborted.`)
    query.reload()
  }
  const shown = query.problem ? undefined : query.data?.items
  return (
    <>
      <PageHead
        title="Transactions"
        trail={[['Topics', `${ROOT}topics`], ...(topic ? [[topic, topicLink(topic)] as const] : [])]}
        lead={
          <>
            <b>{shown && transactionsText(shown, pager.page > 0 || pager.hasNext, clusterNowMs())}</b> Until{' '}
            <a href={docsLink('transactions')}>a transaction</a> ends, readers of its partitions get nothing
            from its first record on.
          </>
        }
      />
      <div role="status">{result && <p class="note held-back">{result}</p>}</div>
      <Loaded query={query}>
        {({ items }) =>
          items.length > 0 && (
            <table class="transaction-table card-table">
              <thead>
                <tr>
                  <th>Transaction</th>
                  <th>Writes to</th>
                  <th class="age">Open for</th>
                  <td class="action" />
                </tr>
              </thead>
              <tbody>
                {items
                  .toSorted((a, b) => a.startedAt.localeCompare(b.startedAt))
                  .map((each) => (
                    <Row key={each.name} transaction={each} onAbort={() => setDoomed(each.name)} />
                  ))}
              </tbody>
            </table>
          )
        }
      </Loaded>
      <Pager {...pager} />
      {doomed && (
        <Confirm
          title={`Abort transaction ${doomed}`}
          verb="Abort"
          command={curlFor(`POST /v1/transactions/${doomed}/abort`)}
          act={abort}
          onClose={() => setDoomed(undefined)}
        >
          <p>Its records are discarded in all topics, and its producer gets an error.</p>
        </Confirm>
      )}
    </>
  )
}

function Row({ transaction, onAbort }: { transaction: Transaction; onAbort: () => void }) {
  const {
    name,
    transactionalId,
    owner = 'a broker',
    state,
    startedAt,
    timeoutMs,
    partitions,
    groups,
  } = transaction
  const openMs = ageMs(startedAt, clusterNowMs())
  const targets = [
    ...Array.from(new Set(partitions.map(({ topic }) => topic)), (topic) => {
      const own = partitions.filter((each) => each.topic === topic)
      const where = own.length > 1 ? `${own.length} partitions` : `partition ${own[0]!.partition}`
      return [topic, topicLink(topic), where] as const
    }),
    ...groups.map(({ topic, group }) => [group, groupLink(topic, group), `offsets in ${topic}`] as const),
  ]
  return (
    <tr>
      <th scope="row">
        <b class="mono">{name}</b>
        <p class="small faint">
          {transactionalId !== undefined && [<ExactText text={transactionalId} />, ', ']}owned by {owner}
        </p>
      </th>
      <td>
        {targets.slice(0, TARGETS_SHOWN).map(([text, href, detail]) => (
          <p class="clipped">
            <a href={href}>{text}</a> <span class="small faint">{detail}</span>
          </p>
        ))}
        {targets.length > TARGETS_SHOWN && (
          <p class="small faint">and {targets.length - TARGETS_SHOWN} more</p>
        )}
      </td>
      <td title={dateTimeText(startedAt)}>
        <p class={openMs >= HELD_BACK_MS ? 'attention' : ''}>
          <span class="phone-only">Open for </span>
          {durationText(openMs)}
        </p>
        <p class="small faint">
          {state === 'open' ? `times out in ${durationText(Math.max(1_000, timeoutMs - openMs))}` : state}
        </p>
      </td>
      <td class="action">
        <div class="row">
          {/* Its owner needs no grant, so only the broker knows who may abort it. */}
          {state === 'open' && SERVED.mode !== 'read-only' && (
            <Button look="small" aria-label={`Abort ${name}`} onClick={onAbort}>
              Abort
            </Button>
          )}
        </div>
      </td>
    </tr>
  )
}
