import { api, body } from '../api/client.ts'
import type { Schemas } from '../api/types.ts'
import { Icon } from '../ui/icon.tsx'
import { recordLink, topicLink } from '../ui/links.ts'
import { PAGE_SIZE, Pager, usePages } from '../ui/pager.tsx'
import { setView, view } from '../ui/router.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { clockText, dayText, zoneName } from '../ui/time.ts'
import { positionText } from './address.ts'
import { pageOf } from './tail/pages.ts'
import { entryOf, rowOf } from './tail/rows.ts'
import { Tokens } from './tokens.tsx'

const REFRESH_MS = 5_000

/** The tab of a topic with a key index: one row for each key that has a value. */
export function LatestValues({ topic: { name } }: { topic: Schemas['Topic'] }) {
  const prefix = view.value.get('prefix') ?? ''
  const { query, pager } = usePages(
    prefix,
    (page, signal) => loadRows(name, { prefix, ...page }, signal),
    REFRESH_MS,
  )
  return (
    <div class="latest-values">
      <div class="topic-tools row">
        <label class="input grow">
          <Icon name="search" />
          <input
            type="search"
            aria-label="Keys that begin with"
            placeholder="Keys that begin with"
            autocapitalize="off"
            spellcheck={false}
            value={prefix}
            onInput={(event) => setView({ prefix: event.currentTarget.value }, { replace: true })}
          />
        </label>
      </div>
      <Loaded query={query} lines={6}>
        {({ rows }) =>
          rows.length === 0 ? (
            <Empty
              title={
                pager.page > 0 || pager.hasNext
                  ? 'This page has no keys'
                  : `No ${prefix && 'such '}key has a value`
              }
            />
          ) : (
            <table>
              <thead>
                <tr>
                  <th>Key</th>
                  <th>Value</th>
                  <th class="number wide-only">Time, {zoneName()}</th>
                </tr>
              </thead>
              <tbody class="mono">
                {rows.map(({ key, cells, href, producerMs }) => (
                  <tr>
                    <th scope="row">
                      <a class="row-link" href={href}>
                        <Tokens tokens={key} />
                      </a>
                    </th>
                    <td>
                      <Tokens tokens={cells[0]!} />
                    </td>
                    <td class="number wide-only faint">
                      {dayText(producerMs)} {clockText(producerMs).slice(0, 8)}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          )
        }
      </Loaded>
      <Pager {...pager} />
    </div>
  )
}

async function loadRows(name: string, query: object, signal: AbortSignal) {
  const params = { path: { topic: name }, query: { ...query, limit: PAGE_SIZE } }
  const text = await body(api.GET('/v1/topics/{topic}/values', { params, signal, parseAs: 'text' }))
  const { records, ...rest } = pageOf<Schemas['ValueList']>(text)
  const rows = records.map((record) => {
    const row = rowOf(entryOf(record, [], []), undefined, [])
    const href = record.key
      ? topicLink(name, { key: record.key, at: positionText(row) })
      : recordLink(name, row.partition, row.offset)
    return { ...row, href }
  })
  return { ...rest, rows }
}
