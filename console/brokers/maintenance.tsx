import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { Section } from '../ui/layout.tsx'
import type { Operation } from './operations.tsx'

interface Task {
  readonly verb: string
  readonly title: string
  readonly effect: string
  readonly request: string
  /** Set if the task cannot be undone. */
  readonly isFinal?: true
  readonly act: () => Promise<unknown>
}

function tasksFor({ id, pendingStore, state, membership, replicaCount }: Schemas['Broker']): Task[] {
  const path = { broker: id }
  const replicas = plural(replicaCount, 'replica')
  const drain: Task = {
    verb: 'Drain',
    title: `Drain broker ${id}`,
    effect: `Moves its ${replicas} to other brokers, while reads and writes continue. It stays a member, but gets no new replicas. A restart needs no drain.`,
    request: `POST /v1/brokers/${id}/drain`,
    act: () => api.POST('/v1/brokers/{broker}/drain', { params: { path } }),
  }
  const undrain: Task = {
    verb: 'Return to service',
    title: `Return broker ${id} to service`,
    effect:
      'Lets it receive new replicas again. The replicas that have moved away do not come back by themselves.',
    request: `DELETE /v1/brokers/${id}/drain`,
    act: () => api.DELETE('/v1/brokers/{broker}/drain', { params: { path } }),
  }
  // The controller counts a fenced broker as dead, unless it already runs on a new store.
  const isLost = state === 'dead' || (state === 'fenced' && pendingStore === undefined)
  const remove: Task = {
    verb: 'Remove',
    title: isLost ? `Remove broker ${id} by force` : `Remove broker ${id}`,
    effect: isLost
      ? `Gives up its ${replicas}, and rebuilds them from the other copies. Without a spare broker, the partitions keep fewer replicas. Do this only if it is permanently lost.`
      : `${replicaCount > 0 ? `Moves its ${replicas} to other brokers. ` : ''}It leaves the cluster and shuts down. This cannot be undone.`,
    request: `DELETE /v1/brokers/${id}${isLost ? '?force=true' : ''}`,
    isFinal: true,
    act: () =>
      api.DELETE('/v1/brokers/{broker}', { params: { path, query: isLost ? { force: 'true' } : {} } }),
  }
  return [membership === 'active' ? drain : undrain, remove]
}

interface MaintenanceProps {
  broker: Schemas['Broker']
  operations: readonly Operation[]
  onChanged: () => void
}

export function Maintenance({ broker, operations, onChanged }: MaintenanceProps) {
  // The task is fixed when its dialog opens, so a normal removal does not become a forced one if the broker dies meanwhile.
  const [open, setOpen] = useState<Task>()
  const running = operations.find((each) => each.state === 'running' && each.broker === broker.id)
  const onClose = (): void => {
    setOpen(undefined)
    onChanged()
  }
  return (
    <Section title="Maintenance" aside={running && `Available when ${running.id} has ended`}>
      {tasksFor(broker).map((task) => (
        <div class="task row">
          <div class="grow">
            <h3>{task.title}</h3>
            <p class="muted">{task.effect}</p>
          </div>
          <Button
            look={task.isFinal ? 'danger' : ''}
            needs={['operate']}
            disabled={running !== undefined}
            onClick={() => setOpen(task)}
          >
            {task.verb}
          </Button>
        </div>
      ))}
      {open && (
        <Confirm
          title={open.title}
          verb={open.verb}
          name={open.isFinal && `broker ${broker.id}`}
          command={curlFor(open.request)}
          act={open.act}
          onClose={onClose}
        >
          <p>{open.effect}</p>
        </Confirm>
      )}
    </Section>
  )
}
