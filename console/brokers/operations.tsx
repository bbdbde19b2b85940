import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { clockOffsetMs, cluster } from '../api/cluster.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Meter } from '../ui/charts.tsx'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { brokersText, countText, durationText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { operationText } from '../ui/operation-text.ts'
import { Loaded } from '../ui/states.tsx'
import { nowMs, shortTimeText } from '../ui/time.ts'

const REFRESH_MS = 2_000
const ENDED_MAX = 10
const ENDS = { done: 'Done', failed: 'Failed', cancelled: 'Cancelled' }

export type Operation = Schemas['Operation']

/** Newest first, but the running ones come before all others. */
export function useOperations(): Query<Operation[]> {
  const load = async (signal: AbortSignal) => {
    const { items } = await body(api.GET('/v1/operations', { params: { query: { limit: 200 } }, signal }))
    // Add the running operations that are too old for this page of results. The live cluster state still lists them.
    const older = cluster.peek()?.operations.filter(({ id }) => !items.some((item) => item.id === id)) ?? []
    return [...items, ...older].sort(
      (one, other) => Number(other.state === 'running') - Number(one.state === 'running'),
    )
  }
  return useQuery('operations', load, REFRESH_MS)
}

function concerns({ broker, replicas }: Operation, id: string): boolean {
  return broker === id || replicas?.includes(id) === true
}

/** The operations of the cluster, or of one broker. */
export function Operations({ query, broker }: { query: Query<Operation[]>; broker?: string }) {
  return (
    <Section title="Operations">
      <Loaded query={query} lines={1}>
        {(all) => {
          const own = all.filter((operation) => broker === undefined || concerns(operation, broker))
          return own.length === 0 ? (
            <p class="muted">None lately. Drains, removals, moves of partitions and erasures appear here.</p>
          ) : (
            <OperationTable operations={own} onChanged={() => query.reload()} />
          )
        }}
      </Loaded>
    </Section>
  )
}

export function OperationTable({
  operations,
  onChanged,
}: {
  operations: Operation[]
  onChanged: () => void
}) {
  const [cancelled, setCancelled] = useState<Operation>()
  const onClose = (): void => {
    setCancelled(undefined)
    onChanged()
  }
  const runningCount = operations.filter(({ state }) => state === 'running').length
  return (
    <>
      <table class="operation-table">
        <thead>
          <tr>
            <th>Operation</th>
            <th class="progress">Progress</th>
            <th class="number wide-only">Started</th>
            <th class="number wide-only">Duration</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {operations.slice(0, runningCount + ENDED_MAX).map((operation) => (
            <Row key={operation.id} operation={operation} onCancel={() => setCancelled(operation)} />
          ))}
        </tbody>
      </table>
      {cancelled && (
        <Confirm
          title={`Cancel ${cancelled.id}: ${operationText(cancelled)}`}
          verb="Cancel the operation"
          back="Keep it running"
          command={curlFor(`POST /v1/operations/${cancelled.id}/cancel`)}
          act={() =>
            api.POST('/v1/operations/{operation}/cancel', { params: { path: { operation: cancelled.id } } })
          }
          onClose={onClose}
        >
          <p>
            {cancelled.kind === 'erase'
              ? 'This brings no record back, and some may stay on the disks.'
              : 'Replicas that have already moved stay where they are.'}{' '}
            {cancelled.kind.endsWith('-broker') && 'The broker can receive replicas again.'}
          </p>
        </Confirm>
      )}
    </>
  )
}

function Row({ operation, onCancel }: { operation: Operation; onCancel: () => void }) {
  const { id, replicas, state, stepsDone, stepsTotal, startedAt, endedAt, problem, keyCount, recordCount } =
    operation
  const tone = { running: 'attention', failed: 'trouble', done: 'muted', cancelled: 'muted' }[state]
  return (
    <tr>
      <th scope="row">
        {operationText(operation)} {replicas && `to ${brokersText(replicas)}`}{' '}
        <span class="mono faint">{id}</span>
        {state === 'done' && !!keyCount && (
          <p class="small muted">
            {recordCount
              ? `At least ${plural(recordCount, 'record')} erased.`
              : 'No erased record was counted. Check the spelling of the keys.'}
          </p>
        )}
        {problem && <p class={`small ${tone}`}>{problem}</p>}
      </th>
      <td>
        {state === 'running' ? (
          <div class="metered">
            <Meter share={stepsDone / (stepsTotal || 1)} look={problem ? 'attention' : ''} />
            {countText(stepsDone)} of {countText(stepsTotal)}
          </div>
        ) : (
          <span class={tone}>{ENDS[state]}</span>
        )}
      </td>
      <td class="number wide-only muted">{shortTimeText(startedAt)}</td>
      <td class="number wide-only muted">
        {durationText(
          Math.max(
            0,
            (endedAt ? Date.parse(endedAt) : nowMs.value + clockOffsetMs.peek()) - Date.parse(startedAt),
          ),
        )}
      </td>
      <td class="action">
        {state === 'running' && (
          <Button look="small" needs={['operate']} aria-label={`Cancel ${id}`} onClick={onCancel}>
            Cancel
          </Button>
        )}
      </td>
    </tr>
  )
}
