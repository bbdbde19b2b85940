import { Button, CopyButton } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { Actions, type FieldActions } from './json-lines.tsx'
import type { Header } from './tail/received.ts'

/** The header prefix of a CloudEvent attribute: `ce-`, or `ce_` as Kafka's libraries write it. */
const ATTRIBUTE = /^ce[-_](?=.)/i
const TRACEPARENT = /^[\da-f]{2}-([\da-f]{32})-[\da-f]{16}-[\da-f]{2}/

/** Shows a record's headers in a description list, with separate entries for its trace id and its CloudEvent attributes. */
export function RecordHeaders({ headers, actions }: { headers: readonly Header[]; actions: FieldActions }) {
  const parent = headers.find(({ name }) => name.toLowerCase() === 'traceparent')
  const traceId = TRACEPARENT.exec(parent?.text ?? '')?.[1]
  const attributes = headers.filter(({ name }) => ATTRIBUTE.test(name))
  const others = headers.filter((header) => !attributes.includes(header))
  const line = ({ name, text, base64 }: Header) => (
    <div class="has-actions mono" tabIndex={-1}>
      <span class="muted" title={name}>
        {name.replace(ATTRIBUTE, '')}:
      </span>{' '}
      <ExactText text={text} />
      <Actions actions={actions} path={`header.${name}`} value={/\p{Cs}/u.test(text) ? base64! : text} />
    </div>
  )
  return (
    <>
      {traceId !== undefined && (
        <>
          <dt>Trace</dt>
          <dd class="row">
            <code>{traceId}</code>
            <CopyButton text={traceId} label="Copy id" look="small plain" />
            <Button look="small plain" onClick={() => actions.onSearch(traceId)}>
              Find its records
            </Button>
          </dd>
        </>
      )}
      {attributes.length > 0 && (
        <>
          <dt>CloudEvent</dt>
          <dd>{attributes.map(line)}</dd>
        </>
      )}
      {(others.length > 0 || attributes.length === 0) && (
        <>
          <dt>Headers</dt>
          <dd>{others.length === 0 ? <ExactText text={undefined} /> : others.map(line)}</dd>
        </>
      )}
    </>
  )
}
