import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { base64Of } from '../../src/snippets/call.ts'
import { curlOf } from '../../src/snippets/curl.ts'
import { isLoggedIn } from '../api/caller.ts'
import { send } from '../api/client.ts'
import { currentBroker } from '../api/connection.ts'
import { useQuery } from '../api/hooks.ts'
import { openStream, type StreamHandle } from '../api/streams.ts'
import type { Problem, Schemas } from '../api/types.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Button, CopyButton } from '../ui/controls.tsx'
import { countText, plural, UNKNOWN } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { partitionLink, recordLink } from '../ui/links.ts'
import { ProblemNote, Waiting } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'
import { draftOf } from './produce/draft.ts'
import { openProduce } from './produce/produce.tsx'
import { RecordValue, useBlobUrl } from './record-value.tsx'
import type { Received } from './tail/messages.ts'
import type { Presentation, RecordPosition, ShownRecord } from './tail/record-stream.ts'
import { rasterType, textOf } from './values/bytes.ts'

const EXTENSIONS = { json: 'json', text: 'txt', bytes: 'bin' }

interface RecordPanelProps {
  topic: Schemas['Topic']
  position: RecordPosition
  onClose: () => void
}

/** One record. It is read on its own, so a link to it works wherever the list is. */
export function RecordPanel({ topic, position, onClose }: RecordPanelProps) {
  const [update, setUpdate] = useState<ShownRecord | { problem: Problem }>()
  const stream = useRef<StreamHandle<Presentation>>(undefined)
  useEffect(
    () => (stream.current = openStream('record', { topic: topic.name, ...position }, setUpdate)).close,
    [],
  )
  const shown = update && 'record' in update ? update : undefined
  const record = useMemo(() => shown?.record, [shown === undefined])
  const { partition, offset } = position
  const isAhead = offset === topic.partitions[partition]?.highWatermark
  return (
    <aside class="record-panel" aria-label="Record">
      <header>
        <h2>
          {topic.name} / {partition} / {countText(offset)}
        </h2>
        <p class="small faint">{record && `${dateTimeText(record.timestamp)} · ${sizeText(record)}`}</p>
        <Button look="plain" aria-label="Close the record" onClick={onClose}>
          <Icon name="close" />
        </Button>
      </header>
      {shown && record ? (
        <>
          <RecordValue shown={shown} onChange={(presentation) => stream.current?.send(presentation)} />
          <Facts topic={topic} record={record} />
          <Actions record={record} />
        </>
      ) : (
        <div class="record-value">
          {update && 'problem' in update ? (
            <ProblemNote problem={update.problem} />
          ) : isAhead ? (
            <p class="record-ahead muted">The next record of this partition will appear here.</p>
          ) : (
            <Waiting />
          )}
        </div>
      )}
    </aside>
  )
}

function sizeText({ form, value, contentType }: Received): string {
  if (form === undefined) return 'tombstone'
  return `${plural(value.length, 'byte')} · ${form === 'json' ? 'JSON' : (contentType?.split(';')[0] ?? form)}`
}

const pathOf = ({ topic, partition, offset }: Received) =>
  `/v1/topics/${topic}/partitions/${partition}/records/${offset}`

function Facts({ topic, record }: { topic: Schemas['Topic']; record: Received }) {
  const { partition, key, keyBase64 } = record
  const { data: place } = useQuery(
    pathOf(record),
    async (signal) => (await send(new Request(pathOf(record), { method: 'HEAD', signal }))).headers,
  )
  const [slot, ballot] = [place?.get('Record-Slot'), place?.get('Record-Ballot')]
  const none = <span class="faint">none</span>
  const binary = (base64: string) => (
    <>
      {base64} <span class="faint">base64</span>
    </>
  )
  const headers = [
    ...Object.entries(record.headers ?? {}),
    ...Object.entries(record.headersBase64 ?? {}).map(([name, base64]) => [name, binary(base64)] as const),
  ]
  return (
    <dl class="record-facts" tabIndex={0}>
      <dt>Key</dt>
      <dd>{(key ?? keyBase64) === undefined ? none : <code>{key ?? binary(keyBase64!)}</code>}</dd>
      <dt>Headers</dt>
      <dd>
        {headers.length === 0
          ? none
          : headers.map(([name, value]) => (
              <div class="mono">
                <span class="muted">{name}:</span> {value}
              </div>
            ))}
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

function Actions({ record }: { record: Received }) {
  const { topic, partition, offset, form, value } = record
  // With any other type, a browser could open the value as a page of this origin.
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
      <CopyButton label="Copy as curl" text={curlOf(read)} />
      <CopyButton
        label="Copy record link"
        icon="link"
        text={location.origin + recordLink(topic, partition, offset)}
      />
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
