import { useEffect, useState } from 'preact/hooks'
import { whyRefused } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Button, Segmented } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { recordLink, topicLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { PrefixField } from '../ui/prefix-field.tsx'
import { setView, view } from '../ui/router.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { clockText, dayText, zoneName } from '../ui/time.ts'
import { positionText } from './address.ts'
import { draftOf } from './produce/draft.ts'
import { openProduce, produceCount } from './produce/produce.tsx'
import { pageOf } from './tail/pages.ts'
import { entryOf, rowOf } from './tail/rows.ts'
import { Tokens } from './tokens.tsx'

const REFRESH_MS = 5_000
/** The broker lists keys in the order of the log, and only a page can be sorted here. So pages are long. */
const PAGE_SIZE = 500

type Row = Awaited<ReturnType<typeof loadRows>>['rows'][number]

const collator = new Intl.Collator('en', { numeric: true })
const ORDERS = {
  key: (a: Row, b: Row) => collator.compare(a.name, b.name),
  newest: (a: Row, b: Row) => b.producerMs - a.producerMs,
}

/** The tab of a topic with a key index: one row for each key that has a value. */
export function LatestValues({ topic: { name: topic } }: { topic: Schemas['Topic'] }) {
  const keyPrefix = view.value.get('prefix') ?? ''
  const order = view.value.get('sort') === 'newest' ? 'newest' : 'key'
  const { query, pager } = usePages(
    keyPrefix,
    (page, signal) => loadRows(topic, keyPrefix, page, signal),
    REFRESH_MS,
  )
  useEffect(() => void (query.data !== undefined && query.reload()), [produceCount.value])
  const [doomed, setDoomed] = useState<Row>()
  const onClose = (): void => {
    setDoomed(undefined)
    query.reload()
  }
  const isPart = pager.page > 0 || pager.hasNext
  const mayChange = whyRefused('produce-keys', { topic }) === undefined
  return (
    <div class="latest-values">
      <div class="topic-tools row">
        <PrefixField name="prefix" label="Key prefix" />
        <Segmented
          label="Sort"
          options={[
            ['key', 'By key'],
            ['newest', 'Newest'],
          ]}
          value={order}
          onChange={(sort) => setView({ sort: sort === 'key' ? undefined : sort }, { replace: true })}
        />
      </div>
      {isPart && (
        <p class="list-head muted">
          These keys need several pages, and each is sorted on its own. To find a key, type its beginning.
        </p>
      )}
      <Loaded query={query} lines={6}>
        {({ rows }) =>
          rows.length === 0 ? (
            <Empty title={isPart ? 'This page has no keys' : `No ${keyPrefix && 'such '}key has a value`} />
          ) : (
            <table class="card-table">
              <thead>
                <tr>
                  <th>Key</th>
                  <th>Value</th>
                  <th class="number">Time, {zoneName()}</th>
                  {mayChange && <td class="action" />}
                </tr>
              </thead>
              <tbody>
                {rows.toSorted(ORDERS[order]).map((row) => (
                  <ValueRow
                    key={positionText(row)}
                    row={row}
                    onDelete={mayChange && (() => setDoomed(row))}
                  />
                ))}
              </tbody>
            </table>
          )
        }
      </Loaded>
      <Pager {...pager} />
      {doomed && <DeleteValue topic={topic} row={doomed} onClose={onClose} />}
    </div>
  )
}

function ValueRow({ row, onDelete }: { row: Row; onDelete: false | (() => void) }) {
  const { key, cells, href, producerMs, name, record } = row
  const edit = (): void => {
    const draft = draftOf(record)
    openProduce({ ...draft, replaces: { key: draft.key, offset: record.offset } })
  }
  return (
    <tr>
      <th scope="row" class="mono">
        <a class="row-link" href={href}>
          <Tokens tokens={key} />
        </a>
      </th>
      <td class="mono">
        <Tokens tokens={cells[0]!} />
      </td>
      <td class="number mono faint">
        {dayText(producerMs)} {clockText(producerMs).slice(0, 8)}
      </td>
      {onDelete && (
        <td class="action">
          <div class="row">
            <Button look="small" aria-label={`Edit: ${name}`} onClick={edit}>
              Edit
            </Button>
            <Button look="small" aria-label={`Delete: ${name}`} onClick={onDelete}>
              Delete
            </Button>
          </div>
        </td>
      )}
    </tr>
  )
}

function DeleteValue({ topic, row, onClose }: { topic: string; row: Row; onClose: () => void }) {
  const { key, keyBase64, offset } = row.record
  // Unlike a DELETE of the value, a batch takes any key as it is, and the offset that the list has as its condition.
  const batch = {
    records: [{ ...(key === undefined ? { keyBase64: keyBase64! } : { key }), expectedKeyOffset: offset }],
  }
  return (
    <Confirm
      title="Delete a value"
      verb="Delete"
      command={curlFor(`POST /v1/topics/${topic}/batches`, batch)}
      act={() => api.POST('/v1/topics/{topic}/batches', { params: { path: { topic } }, body: batch })}
      onClose={onClose}
    >
      <p>
        The key{' '}
        <code>
          <Tokens tokens={row.key} />
        </code>{' '}
        gets a tombstone, unless its value has changed meanwhile. Its earlier records stay until they are
        compacted, trimmed or erased.
      </p>
    </Confirm>
  )
}

async function loadRows(topic: string, keyPrefix: string, page: object, signal: AbortSignal) {
  const params = { path: { topic }, query: { keyPrefix, limit: PAGE_SIZE, ...page } }
  const text = await body(api.GET('/v1/topics/{topic}/values', { params, signal, parseAs: 'text' }))
  const { records, ...rest } = pageOf<Schemas['ValueList']>(text)
  const rows = records.map((record) => {
    const row = rowOf(entryOf(record, [], []), undefined, [])
    const href = record.key
      ? topicLink(topic, { key: record.key, at: positionText(row) })
      : recordLink(topic, row.partition, row.offset)
    return { ...row, href, record, name: record.key ?? record.keyBase64 ?? '' }
  })
  return { ...rest, rows }
}
