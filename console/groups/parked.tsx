import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { countText, plural } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { recordLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { Loaded } from '../ui/states.tsx'
import { shortTimeText } from '../ui/time.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

/** The response contains the records themselves, so pages are short and rarely reloaded. */
const PAGE_SIZE = 10
const REFRESH_MS = 10_000
const ACTIONS = {
  replay: {
    verb: 'Replay',
    done: 'Replayed',
    effect: 'A replayed record goes to the workers again, starting at attempt 1.',
  },
  dismiss: {
    verb: 'Dismiss',
    done: 'Dismissed',
    effect: 'A dismissed record counts as done, although no worker has processed it. It stays in the topic.',
  },
}

interface Choice {
  readonly action: keyof typeof ACTIONS
  /** Such as 0@17. Undefined for all parked records. */
  readonly record: string | undefined
}

export function Parked({ group, onChanged }: { group: LoadedGroup; onChanged: () => void }) {
  const [choice, setChoice] = useState<Choice>()
  const [result, setResult] = useState<string>()
  // In an ordered group, a replayed record would arrive out of order.
  const actions = group.mode === 'queue' ? (['replay', 'dismiss'] as const) : (['dismiss'] as const)
  const buttons = (record?: string) =>
    actions.map((action) => (
      <Button
        look="small"
        needs={addressOf(group).manage}
        aria-label={`${ACTIONS[action].verb} ${record ?? 'all'}`}
        onClick={() => setChoice({ action, record })}
      >
        {ACTIONS[action].verb} {record === undefined && 'all'}
      </Button>
    ))
  const onDone = (text: string): void => {
    setResult(text)
    onChanged()
  }
  if (group.parked === 0 && result === undefined && choice === undefined) return null
  return (
    <Section
      title="Parked records"
      aside={
        <>
          <span role="status">{result}</span>
          {group.parked > 1 && buttons()}
        </>
      }
    >
      {group.parked > 0 ? (
        <ParkedTable group={group} buttons={buttons} />
      ) : (
        <p class="muted">No record is parked.</p>
      )}
      {choice && <Unpark {...choice} group={group} onDone={onDone} onClose={() => setChoice(undefined)} />}
    </Section>
  )
}

function ParkedTable({
  group,
  buttons,
}: {
  group: LoadedGroup
  buttons: (record: string) => ComponentChildren
}) {
  const { url, path } = addressOf(group)
  const { query, pager } = usePages(
    url,
    (page, signal) =>
      body(
        api.GET('/v1/topics/{topic}/groups/{group}/parked', {
          params: { path, query: { limit: PAGE_SIZE, ...page } },
          signal,
        }),
      ),
    REFRESH_MS,
  )
  useEffect(() => query.reload(), [group.parked])
  return (
    <Loaded query={query} lines={2}>
      {({ items }) => (
        <>
          <table class="parked-table">
            <thead>
              <tr>
                <th>Record</th>
                <th>Last failure</th>
                <th class="number wide-only">Attempts</th>
                <th class="number wide-only">Parked at</th>
                <td />
              </tr>
            </thead>
            <tbody>
              {items.map(({ topic, partition, offset, trimmed, reason, attempts, parkedAt }) => {
                const id = `${partition}@${offset}`
                return (
                  <tr key={id}>
                    <th scope="row" class="mono">
                      {trimmed ? (
                        `${id} (trimmed)`
                      ) : (
                        <a class="link" href={recordLink(topic, partition, offset)}>
                          {id}
                        </a>
                      )}
                    </th>
                    <td class="reason">{reason ?? <span class="faint">No reason was given.</span>}</td>
                    <td class="number wide-only">{countText(attempts)}</td>
                    <td class="number wide-only muted">{shortTimeText(parkedAt)}</td>
                    <td class="action">
                      <div class="row">{buttons(id)}</div>
                    </td>
                  </tr>
                )
              })}
            </tbody>
          </table>
          <Pager {...pager} size={PAGE_SIZE} total={group.parked} />
        </>
      )}
    </Loaded>
  )
}

interface UnparkProps extends Choice {
  group: LoadedGroup
  onDone: (result: string) => void
  onClose: () => void
}

function Unpark({ action, record, group, onDone, onClose }: UnparkProps) {
  const { url, path } = addressOf(group)
  const { verb, done, effect } = ACTIONS[action]
  const selection: Schemas['Unpark'] = record === undefined ? { all: action } : { [action]: [record] }
  const act = async (): Promise<void> => {
    const { replayed, dismissed } = await body(
      api.POST('/v1/topics/{topic}/groups/{group}/parked', { params: { path }, body: selection }),
    )
    onDone(`${done} ${plural(replayed + dismissed, 'record')}.`)
  }
  return (
    <Confirm
      title={`${verb} ${record === undefined ? `all ${countText(group.parked)} parked records` : `record ${record}`}`}
      verb={verb}
      command={curlFor(`POST ${url}/parked`, selection)}
      act={act}
      onClose={onClose}
    >
      <p>{effect}</p>
    </Confirm>
  )
}
