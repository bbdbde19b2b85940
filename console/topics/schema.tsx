// The JSON Schema of a topic: its sentence in the first line, its section of the settings, and the dialog that changes it.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import { CodeLine, Field } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { Section } from '../ui/layout.tsx'
import { docsLink, topicLink } from '../ui/links.ts'
import { Patch } from './changes.tsx'
import type { LoadedTopic } from './use-topic.ts'

const REFRESH_MS = 5_000
const TITLE_CHARS_MAX = 60

export function SchemaSentence({ topic: { id, name, config } }: { topic: LoadedTopic }) {
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/refusals', { params: { path: { topic: name } }, signal }))
  const { count = 0, incomplete } = useQuery(id, load, REFRESH_MS).data ?? {}
  const title = config.schema?.['title']
  return (
    <>
      {' '}
      Values must match{' '}
      <a href={topicLink(name, { tab: 'settings' })}>
        {typeof title === 'string' && title !== '' && title.length <= TITLE_CHARS_MAX ? (
          <>
            the schema <ExactText text={title} />
          </>
        ) : (
          'its schema'
        )}
      </a>
      {count > 0 && (
        <>
          , which has{' '}
          <span class="attention" title="Since the brokers started">
            refused {incomplete && 'at least '}
            {plural(count, 'write')}
          </span>
        </>
      )}
      .
    </>
  )
}

export function SchemaSection({ topic, action }: { topic: LoadedTopic; action: ComponentChildren }) {
  const { schema } = topic.config
  return (
    <Section title="Schema" aside={action}>
      {schema ? (
        <CodeLine code={JSON.stringify(schema, null, 2)} />
      ) : (
        <p class="muted">The topic has no schema, so it accepts any value.</p>
      )}
    </Section>
  )
}

export function ChangeSchema({ topic, onClose }: { topic: LoadedTopic; onClose: () => void }) {
  const before = topic.config.schema ? JSON.stringify(topic.config.schema, null, 2) : ''
  const [text, setText] = useState(before)
  const schema = parseSchema(text)
  return (
    <Patch
      title={`Change the schema of ${topic.name}`}
      verb={schema === null && before !== '' ? 'Remove the schema' : 'Change'}
      topic={topic}
      change={{ config: { schema: schema === undefined ? topic.config.schema : schema } }}
      isInvalid={schema === undefined || text === before}
      onClose={onClose}
    >
      <p class="muted">
        The brokers refuse new records that do not match <a href={docsLink('schemas')}>the schema</a>. Stored
        records are not checked. Leave the field empty to accept any value.
      </p>
      <Field label="JSON Schema">
        <textarea
          class="input mono"
          rows={14}
          spellcheck={false}
          aria-invalid={schema === undefined}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </Field>
      {schema === undefined && <p class="trouble">This is not a JSON object yet.</p>}
    </Patch>
  )
}

/** Null for an empty text, and undefined for one that is not a JSON object. */
function parseSchema(text: string): Record<string, unknown> | null | undefined {
  if (text.trim() === '') return null
  try {
    return text.trim().startsWith('{') ? (JSON.parse(text) as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}
