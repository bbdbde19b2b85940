import { useState } from 'preact/hooks'
import { ANONYMOUS } from '../../src/services/access/principal.ts'
import { api, body } from '../api/client.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { durationText, UNKNOWN } from '../ui/format.ts'
import { Pager } from '../ui/pager.tsx'
import { view } from '../ui/router.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'
import { Grants, useTopicNames } from './grants.tsx'
import { agoText, ChangeKey, isOwn, RevokeKey, useKey } from './key-changes.tsx'
import { SearchField } from './search-field.tsx'
import { msLeft, SOON_MS } from './sentences.ts'

type Key = Schemas['ApiKey']
type Change = typeof RevokeKey

const REFRESH_MS = 15_000
/** Keys per page. It is small, because each row asks all brokers for its key's last use. */
const PAGE_SIZE = 20

/** All keys, the newest first. The broker sorts them by id, which means nothing to people. */
export function useKeys(isWanted: boolean): Query<readonly Key[]> {
  const load = async (signal: AbortSignal): Promise<Key[]> => {
    const keys: Key[] = []
    let pageToken: string | undefined
    do {
      const query = { limit: 1_000, ...(pageToken && { pageToken }) }
      const page = await body(api.GET('/v1/api-keys', { params: { query }, signal }))
      keys.push(...page.items)
      pageToken = page.nextPageToken
    } while (pageToken !== undefined)
    return keys
      .filter(({ id, grants }) => id !== ANONYMOUS || grants.length > 0)
      .sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? ''))
  }
  return useQuery(isWanted ? 'keys' : undefined, load, REFRESH_MS)
}

export function Keys({ query }: { query: Query<readonly Key[]> }) {
  const search = view.value.get('search') ?? ''
  const [wanted, setWanted] = useState({ search, page: 0 })
  const [open, setOpen] = useState<{ Change: Change; subject: Key }>()
  const [outcome, setOutcome] = useState<string>()
  const topics = useTopicNames(REFRESH_MS).all
  const onClose = (): void => {
    setOpen(undefined)
    query.reload()
  }
  return (
    <Loaded query={query}>
      {(all) => {
        const found = all.filter(({ id, name, grants }) =>
          [id, name, ...grants].join(' ').toLowerCase().includes(search.trim().toLowerCase()),
        )
        const lastPage = Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1)
        const page = wanted.search === search ? Math.min(wanted.page, lastPage) : 0
        return (
          <div class="stack">
            <SearchField label="Find an API key" placeholder="Name, id or topic" />
            {outcome && (
              <p class="note" role="status">
                {outcome}
              </p>
            )}
            {found.length === 0 ? (
              <Empty title={search === '' ? 'No API keys yet' : `No API key mentions “${search}”`} />
            ) : (
              <table class="key-table">
                <thead>
                  <tr>
                    <th>API key</th>
                    <th>May</th>
                    <th>Last used</th>
                    <th>Expires</th>
                    <td />
                  </tr>
                </thead>
                <tbody>
                  {found.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE).map((subject) => (
                    <Row
                      key={subject.id}
                      subject={subject}
                      topics={topics}
                      onOpen={(Change) => setOpen({ Change, subject })}
                    />
                  ))}
                </tbody>
              </table>
            )}
            <Pager
              page={page}
              size={PAGE_SIZE}
              total={found.length}
              onChange={(next) => setWanted({ search, page: next })}
            />
            <p class="small faint">Brokers forget the last use of an API key when they restart.</p>
            {open && <open.Change subject={open.subject} all={all} onDone={setOutcome} onClose={onClose} />}
          </div>
        )
      }}
    </Loaded>
  )
}

function Row({
  subject,
  topics,
  onOpen,
}: {
  subject: Key
  topics: readonly string[] | undefined
  onOpen: (change: Change) => void
}) {
  const { id, name, grants, expiresAt } = subject
  const details = useKey(id, REFRESH_MS).data
  const left = msLeft(subject, clusterNowMs())
  const isKey = id !== ANONYMOUS
  return (
    <tr>
      <th scope="row">
        <b>{isKey ? name : 'Everyone'}</b> {isOwn(subject) && <span class="faint">(you)</span>}
        <p class="small faint">{isKey ? <code>{id}</code> : 'without credentials'}</p>
      </th>
      <td class="may">
        <Grants grants={grants} topics={topics} />
      </td>
      <td class="muted" data-label="Last used">
        {details?.lastUsedAt ? agoText(details.lastUsedAt) : details && isKey ? 'not seen' : UNKNOWN}
      </td>
      <td
        class={left <= 0 ? 'trouble' : left < SOON_MS ? 'attention' : 'muted'}
        data-label="Expires"
        title={expiresAt && dateTimeText(expiresAt)}
      >
        {left === Infinity ? 'never' : left > 0 ? `in ${durationText(left)}` : 'expired'}
      </td>
      <td class="action">
        <Button
          look="small"
          needs={['admin']}
          aria-label={`Change ${name}`}
          onClick={() => onOpen(ChangeKey)}
        >
          Change
        </Button>{' '}
        {isKey && (
          <Button
            look="small"
            needs={['admin']}
            aria-label={`Revoke ${name}`}
            onClick={() => onOpen(RevokeKey)}
          >
            Revoke
          </Button>
        )}
      </td>
    </tr>
  )
}
