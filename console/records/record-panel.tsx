import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { base64Of } from '../snippets/call.ts'
import { curlOf } from '../snippets/curl.ts'
import { isLoggedIn } from '../api/caller.ts'
import { send } from '../api/client.ts'
import { currentBroker } from '../api/connection.ts'
import { useQuery } from '../api/hooks.ts'
import { openStream, type StreamHandle } from '../api/streams.ts'
import type { Problem, Schemas } from '../api/types.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Button, CopyButton, Segmented } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { countText, UNKNOWN } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { StatesInGroups } from '../ui/job-state.tsx'
import { partitionLink, recordLink } from '../ui/links.ts'
import { setView, view } from '../ui/router.ts'
import { Empty, ProblemNote, Waiting } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'
import { Actions, type FieldActions } from './json-lines.tsx'
import { draftOf } from './produce/draft.ts'
import { openProduce } from './produce/produce.tsx'
import { RecordHeaders } from './record-headers.tsx'
import { RecordValue, useBlobUrl } from './record-value.tsx'
import type { Received } from './tail/messages.ts'
import { headersOf, keyOf, timesOf } from './tail/received.ts'
import type { Presentation, RecordPosition, ShownRecord } from './tail/record-stream.ts'
import { rasterType, textOf } from './values/bytes.ts'

const LABELS = { json: 'JSON', text: 'Text', hex: 'Hex', image: 'Image' }
const EXTENSIONS = { json: 'json', text: 'txt', bytes: 'bin' }

interface RecordPanelProps {
  topic: Schemas['Topic']
  position: RecordPosition
  actions: FieldActions
  onClose: () => void
}

/** The detail panel of one record. It reads the record itself, so a link works even if the list has not loaded that record. */
export function RecordPanel({ topic, position, actions, onClose }: RecordPanelProps) {
  const [update, setUpdate] = useState<ShownRecord | { problem: Problem }>()
  const stream = useRef<StreamHandle<Presentation>>(undefined)
  const [more, setMore] = useState(0)
  const [toggled, setToggled] = useState<readonly number[]>([])
  const toggle = (index: number) =>
    setToggled((old) => (old.includes(index) ? old.filter((each) => each !== index) : [...old, index]))
  const presentation = { notation: view.value.get('as') ?? undefined, more, toggled }
  useEffect(() => stream.current?.send(presentation), Object.values(presentation))
  useEffect(() => {
    stream.current = openStream('record', { topic: topic.name, ...position, presentation }, setUpdate)
    return stream.current.close
  }, [])
  const chooseNotation = (notation: string): void => {
    setMore(0)
    setView({ as: notation === shown?.notations[0] ? undefined : notation }, { replace: true })
  }
  const shown = update && 'record' in update ? update : undefined
  const problem = update && 'problem' in update ? update.problem : undefined
  const record = useMemo(() => shown?.record, [shown === undefined])
  const { partition, offset } = position
  const isAhead = offset === topic.partitions[partition]?.highWatermark
  return (
    <aside class="record-panel" aria-label="Record">
      <header>
        <h2>
          {topic.name} / {partition} / {countText(offset)}{' '}
          <span class="small faint">
            {record && (record.form ? plural(record.value.length, 'byte') : 'tombstone')}
          </span>
        </h2>
        <p class="small faint">{record && `Stored ${dateTimeText(timesOf(record).storedMs)}`}</p>
        {shown && shown.notations.length > 1 && (
          <Segmented
            label="Show the value as"
            options={shown.notations.map((each) => [each, LABELS[each]] as const)}
            value={shown.notation}
            onChange={chooseNotation}
          />
        )}
        <Button look="plain" aria-label="Close the record" onClick={onClose}>
          <Icon name="close" />
        </Button>
      </header>
      {shown && record ? (
        <>
          <div class="record-body" tabIndex={0}>
            <dl class="record-facts">
              <Key record={record} actions={actions} />
            </dl>
            <RecordValue shown={shown} actions={actions} onToggle={toggle} onMore={() => setMore(more + 1)} />
            <StatesInGroups topic={topic.name} record={`${partition}@${offset}`} recordKey={record.key} />
            <Facts topic={topic} record={record} actions={actions} />
          </div>
          <Buttons record={record} />
        </>
      ) : (
        <div class="record-value">
          <NoRecord problem={problem} position={position} isAhead={isAhead} />
        </div>
      )}
    </aside>
  )
}

function NoRecord({
  problem,
  position: { partition, offset },
  isAhead,
}: {
  problem: Problem | undefined
  position: RecordPosition
  isAhead: boolean
}) {
  return problem?.code === 'record-removed' ? (
    <Empty title="This record is gone">
      <p class="muted">Compaction or an erasure has removed it. The other records keep their offsets.</p>
      <Button
        onClick={() =>
          setView({
            at: undefined,
            key: undefined,
            filter: undefined,
            to: undefined,
            partition,
            from: offset,
          })
        }
      >
        Read the records after it
      </Button>
    </Empty>
  ) : problem ? (
    <ProblemNote problem={problem} />
  ) : isAhead ? (
    <p class="record-ahead muted">The next record of this partition will appear here.</p>
  ) : (
    <Waiting />
  )
}

function Key({ record, actions }: { record: Received; actions: FieldActions }) {
  const key = keyOf(record)
  return (
    <>
      <dt>Key</dt>
      <dd class="has-actions mono" tabIndex={-1}>
        <ExactText text={key} />
        {key !== undefined && <Actions actions={actions} path={undefined} value={record.keyBase64 ?? key} />}
      </dd>
      {record.appendedAt !== undefined && (
        <>
          <dt>Producer’s time</dt>
          <dd>{dateTimeText(record.timestamp)}</dd>
        </>
      )}
    </>
  )
}

const pathOf = ({ topic, partition, offset }: Received) =>
  `/v1/topics/${topic}/partitions/${partition}/records/${offset}`

function Facts({
  topic,
  record,
  actions,
}: Pick<RecordPanelProps, 'topic' | 'actions'> & { record: Received }) {
  const { partition, form, contentType } = record
  const { data: place } = useQuery(
    pathOf(record),
    async (signal) => (await send(new Request(pathOf(record), { method: 'HEAD', signal }))).headers,
  )
  const [slot, ballot] = [place?.get('Record-Slot'), place?.get('Record-Ballot')]
  return (
    <dl class="record-facts">
      <RecordHeaders headers={headersOf(record)} actions={actions} />
      <dt>Content type</dt>
      <dd>
        <ExactText text={contentType} />
        {form && <span class="faint"> · readers get {form === 'json' ? 'JSON' : form}</span>}
      </dd>
      <dt>Replicas</dt>
      <dd class="row">
        {topic.partitions[partition]?.replicas.map((broker) => (
          <BrokerMark broker={broker} />
        ))}
      </dd>
      <dt>Proposed by</dt>
      <dd class="row">
        {slot && ballot ? (
          <>
            <BrokerMark broker={ballot.split('.')[2]!} />
            <a class="link" href={partitionLink(topic.name, partition, { slot })}>
              slot {countText(Number(slot))}, ballot {ballot}
            </a>
          </>
        ) : (
          UNKNOWN
        )}
      </dd>
    </dl>
  )
}

function Buttons({ record }: { record: Received }) {
  const { topic, partition, offset, form, value } = record
  // Always offer the value as octet-stream. With another type, a browser could open it as a page of the console's origin.
  const download = useBlobUrl(value, 'application/octet-stream')
  const extension = rasterType(value)?.slice('image/'.length) ?? EXTENSIONS[form ?? 'bytes']
  const read = {
    baseUrl: currentBroker.value.url,
    method: 'GET',
    path: pathOf(record),
    needsKey: isLoggedIn.value,
  }
  return (
    <footer class="row">
      {form && (
        <CopyButton
          label={form === 'bytes' ? 'Copy as base64' : 'Copy value'}
          shortcut="c"
          text={() => (form === 'bytes' ? base64Of(value) : textOf(value))}
        />
      )}
      <CopyButton label="As curl" text={curlOf(read)} />
      <CopyButton label="Link" icon="link" text={location.origin + recordLink(topic, partition, offset)} />
      {form && (
        <>
          <Button look="small" needs={['produce', { topic }]} onClick={() => openProduce(draftOf(record))}>
            Produce again
          </Button>
          <a class="button small" href={download} download={`${topic}-${partition}-${offset}.${extension}`}>
            Download
          </a>
        </>
      )}
    </footer>
  )
}
