import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { HELD_BACK_MS } from '../../src/base/topic.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { durationText } from '../ui/format.ts'
import type { LoadedTopic } from './use-topic.ts'

const REFRESH_MS = 2_000

const ageMs = (time: string) => Math.round((clusterNowMs() - Date.parse(time)) / 1_000) * 1_000

/** Lists the open transactions that block the topic's readers, with Abort buttons. Hidden unless one has blocked them for a while. */
export function OpenTransactions({ topic: { name: topic, partitions } }: { topic: LoadedTopic }) {
  const [doomed, setDoomed] = useState<string>()
  const held = partitions.flatMap(({ heldBack }) =>
    heldBack && ageMs(heldBack.since) >= HELD_BACK_MS ? heldBack : [],
  )
  const query = useQuery(
    held[0] && topic,
    (signal) => body(api.GET('/v1/transactions', { params: { query: { topic } }, signal })),
    REFRESH_MS,
  )
  const path = { transaction: doomed! }
  return (
    held[0] && (
      <div class="note attention stack">
        <b>
          Transaction {held[0].transaction} is open, so readers do not get the last{' '}
          {plural(
            held.reduce((sum, { count }) => sum + count, 0),
            'record',
          )}{' '}
          yet.
        </b>
        {query.data?.items.map(({ name, transactionalId, owner = 'a broker', startedAt }) => (
          <div key={name} class="row">
            <p class="grow">
              <code>{name}</code> of {transactionalId} ({owner}) began {durationText(ageMs(startedAt))} ago.
            </p>
            <Button look="small" onClick={() => setDoomed(name)}>
              Abort
            </Button>
          </div>
        ))}
        {doomed && (
          <Confirm
            title={`Abort transaction ${doomed}`}
            verb="Abort"
            command={curlFor(`POST /v1/transactions/${doomed}/abort`)}
            act={() => body(api.POST('/v1/transactions/{transaction}/abort', { params: { path } }))}
            onClose={() => setDoomed(undefined)}
          >
            <p>Its records are discarded in all topics, and its producer gets an error.</p>
          </Confirm>
        )}
      </div>
    )
  )
}
