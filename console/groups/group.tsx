import { useRef, useState } from 'preact/hooks'
import { sh } from '../../src/base/codec/shell-word.ts'
import { HELD_BACK_HINT } from '../../src/base/topic.ts'
import { plural } from '../../src/base/display/words.ts'
import { webhookNameOf } from '../../src/services/groups/port/name.ts'
import { LAG_HISTORY, progressCommand } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { currentBroker } from '../api/connection.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { TimeChart } from '../ui/charts.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { Button, CodeLine } from '../ui/controls.tsx'
import { countText, decimalText, durationText } from '../ui/format.ts'
import { PageHead, Section } from '../ui/layout.tsx'
import { docsLink, ROOT, topicLink, transactionsLink } from '../ui/links.ts'
import { windowFor } from '../ui/rate-series.ts'
import type { ScreenProps } from '../ui/router.ts'
import { Loaded } from '../ui/states.tsx'
import { StateName } from '../ui/verdict.tsx'
import { Attempts } from './attempts.tsx'
import { ChangeDialog, type Change, type ChangeProps } from './changes.tsx'
import { Jobs } from './jobs.tsx'
import { KafkaUse } from './kafka-use.tsx'
import { Members, Partitions } from './partitions.tsx'
import { Receiver, useWebhook } from './receiver.tsx'
import { Selection } from './selection.tsx'
import { Settings } from './settings.tsx'
import { hasWorkers, memberEvents, steadyLagText } from './state.ts'
import { addressOf, useGroup, type LoadedGroup } from './use-group.ts'

/** The status shown while the group cannot be loaded. Keeping the last one, such as "Up to date", would mislead. */
const OUT_OF_DATE = {
  state: 'unknown',
  level: 'problem',
  message: 'The group cannot be loaded at the moment.',
} as const

export function Group({ params: [topic = '', name = ''] }: ScreenProps) {
  const query = useGroup(topic, name)
  const group = query.data
  const webhook = useWebhook(topic, name)
  const webhookName = webhookNameOf(name)
  const reload = (): void => {
    query.reload()
    webhook?.reload()
  }
  // A dialog keeps the version of the group (and its ETag) that it was opened with, while the page goes on loading newer ones.
  const [open, setOpen] = useState<{ change: Change; group: LoadedGroup }>()
  const [result, setResult] = useState<string>()
  const onChange = (change: Change): void => setOpen(group && { change, group })
  const onClose = (): void => {
    setOpen(undefined)
    query.reload()
  }
  return (
    <div class="group">
      <PageHead
        title={webhookName === undefined ? name : `Webhook ${webhookName}`}
        trail={[
          ['Consumer groups', `${ROOT}groups`],
          [topic, topicLink(topic, { tab: webhook ? 'webhooks' : 'groups' })],
        ]}
        lead={
          group && (
            <>
              <Lead verdict={query.problem ? OUT_OF_DATE : group.verdict} />
              {group.verdict.state === 'held-back' && [
                ' ',
                <a href={transactionsLink(topic)}>Show open transactions</a>,
              ]}
              {group.selection && <Selection {...group.selection} />}
              {group.kafka && <KafkaUse group={group} />}
            </>
          )
        }
      >
        {group && (
          <div class="row">
            {(group.paused || group.kafka !== 'classic') && (
              <Button needs={addressOf(group).manage} onClick={() => onChange({ kind: 'pause' })}>
                {group.paused || group.heldUntil !== undefined ? 'Resume' : 'Pause'}
              </Button>
            )}
            <Button needs={addressOf(group).manage} onClick={() => onChange({ kind: 'seek' })}>
              Seek
            </Button>
          </div>
        )}
      </PageHead>
      {webhook && <Receiver query={webhook} onChanged={reload} />}
      <div role="status">{result && <p class="note group-note">{result}</p>}</div>
      <Loaded query={query} lines={8}>
        {(loaded) => (
          <>
            <Progress group={loaded} onChange={onChange} onChanged={reload} />
            <Settings group={loaded} onChange={onChange} isDeletable={webhook?.data === undefined} />
          </>
        )}
      </Loaded>
      {open && <ChangeDialog {...open} onClose={onClose} onResult={setResult} />}
    </div>
  )
}

function Progress({ group, onChange, onChanged }: ChangeProps & { onChanged: () => void }) {
  const failedCount = group.delayed + group.parked
  // The order is chosen once, so that no button moves away under the pointer.
  const [areJobsFirst] = useState(failedCount > 0)
  const chart = <Charts group={group} />
  // Kafka's consumers and a redrive only report positions, so their tabs would stay empty.
  const hasJobs = group.kafka
    ? failedCount + group.fetches > 0
    : progressCommand(group) === undefined || failedCount + group.running > 0
  return (
    <>
      {!areJobsFirst && chart}
      {hasJobs && <Jobs group={group} onChanged={onChanged} />}
      {areJobsFirst && chart}
      <div class="columns">
        <Partitions group={group} onChange={onChange} />
        <Section title={group.members.length > 0 ? 'Members' : 'Workers'}>
          {group.members.length > 0 ? (
            <Members group={group} onChange={onChange} />
          ) : (
            <Workers group={group} />
          )}
        </Section>
      </div>
    </>
  )
}

function Lead({ verdict }: Pick<LoadedGroup, 'verdict'>) {
  return (
    <>
      {/* Screen readers announce only the state, because the numbers in the message change all the time. */}
      <b role="status">
        <StateName verdict={verdict} end="." />
      </b>{' '}
      {verdict.message.replace(` ${HELD_BACK_HINT}`, '')}
    </>
  )
}

function Charts({ group }: { group: LoadedGroup }) {
  const { url, path } = addressOf(group)
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/groups/{group}/lag', { params: { path }, signal }))
  const query = useQuery(url + group.id, load, LAG_HISTORY.intervalMs)
  return (
    <div class="group-charts">
      <LagChart group={group} query={query} />
      <Attempts samples={query.data?.samples ?? []} />
    </div>
  )
}

function LagChart({
  group,
  query,
}: {
  group: LoadedGroup
  query: Query<{ samples: Schemas['GroupLagSample'][] }>
}) {
  // A flat line says no more than a sentence. Once drawn, the chart stays, so that the page does not jump.
  const hasVaried = useRef(false)
  return (
    <Section
      title="Lag"
      aside={
        <>
          {group.lagMs > 0 && <span>Oldest record: {durationText(group.lagMs)} old</span>}
          {group.rates && <span>Arriving: {decimalText(group.rates.appended)}/s</span>}
          {group.rates && <span>Done: {decimalText(group.rates.done)}/s</span>}
        </>
      }
    >
      <Loaded query={query}>
        {({ samples }) => {
          const toMs = clusterNowMs()
          // The samples pause while a group is idle, so the line continues to the present lag.
          const timesMs = [...samples.map(({ at }) => Date.parse(at)), toMs]
          const lags = [...samples.map(({ lag }) => lag), group.lag]
          hasVaried.current ||= lags.some((lag) => lag !== group.lag)
          if (!hasVaried.current)
            return <p class="muted">{steadyLagText(group.lag, samples[0] && toMs - timesMs[0]!)}</p>
          return (
            <TimeChart
              label={`The lag is ${plural(group.lag, 'record')}. Its peak in the last 15 minutes was ${countText(Math.max(...lags))}.`}
              unit="records"
              fromMs={toMs - windowFor(toMs - timesMs[0]!)}
              toMs={toMs}
              timesMs={timesMs}
              series={[{ hue: 'hue-0', values: lags }]}
              events={memberEvents(samples)}
            />
          )
        }}
      </Loaded>
    </Section>
  )
}

/** Describes the workers of a group that has no connected members. The coordinator knows them only from their requests. */
function Workers({ group }: { group: LoadedGroup }) {
  const { topic, name, mode, fetches, running } = group
  if (webhookNameOf(name) !== undefined)
    return (
      <p class="muted">
        The brokers send the requests of <a href={docsLink('webhooks')}>a webhook</a> themselves, so start no
        worker. In commands, its group is <code>{name}</code>.
      </p>
    )
  if (group.kafka && fetches === 0)
    return (
      <p class="muted">
        No consumer is a member now. One that picks its own partitions, as Flink does, only commits offsets.
      </p>
    )
  const redrive = progressCommand(group)
  if (redrive !== undefined)
    return (
      <div class="stack muted">
        <p>
          Start no worker here, or the redrive skips what that worker takes. Look at the dead letters in{' '}
          <a href={topicLink(topic)}>{topic}</a>, and copy them back with this command:
        </p>
        <CodeLine code={redrive + sh` --url ${currentBroker.value.url}`} />
      </div>
    )
  return (
    <div class="stack muted">
      <p>
        {fetches > 0
          ? running > 0
            ? `Workers are processing ${plural(running, 'record')}. Their names are in the tab Running.`
            : 'Workers are waiting for records.'
          : 'None right now.'}
      </p>
      {!hasWorkers(group) && (
        <>
          <p>
            This command runs your program for each {group.selection && 'selected '}record of{' '}
            <a href={topicLink(topic)}>{topic}</a>:
          </p>
          <CodeLine
            code={sh`synod work ${topic} --group ${name} --mode ${mode} --url ${currentBroker.value.url} -- ./your-program`}
          />
        </>
      )}
    </div>
  )
}
