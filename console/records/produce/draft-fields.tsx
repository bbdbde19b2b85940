import { Field } from '../../ui/controls.tsx'
import { bytesText } from '../../ui/format.ts'
import { Tokens } from '../tokens.tsx'
import { jsonTokens } from '../values/json.ts'
import { contentTypeOf, headerMistake, jsonMistake, type Draft } from './draft.ts'

const COLOURED_CHARACTERS_MAX = 4_000

export function DraftFields({ draft, edit }: { draft: Draft; edit: (change: Partial<Draft>) => void }) {
  const mistake = headerMistake(draft)
  return (
    <>
      <Field label="Key" hint="Records with the same key stay in order.">
        <input
          class="input mono"
          autocomplete="off"
          spellcheck={false}
          placeholder={draft.keyBase64 ? 'The binary key of the original' : 'None'}
          value={draft.key}
          onInput={(event) => edit({ key: event.currentTarget.value, keyBase64: undefined })}
        />
      </Field>
      <ValueField draft={draft} onChange={(value) => edit({ value, contentType: undefined })} />
      <Field label="Headers" hint="One per line.">
        <textarea
          class="input mono"
          rows={Math.min(5, draft.headers.split('\n').length)}
          spellcheck={false}
          placeholder="name: value"
          aria-invalid={mistake !== undefined}
          value={draft.headers}
          onInput={(event) => edit({ headers: event.currentTarget.value })}
        />
        {mistake && <p class="small trouble">{mistake}</p>}
      </Field>
    </>
  )
}

/** The text area is transparent, and lies over a coloured copy of its text, which also gives it its height. */
function ValueField({ draft, onChange }: { draft: Draft; onChange: (value: string) => void }) {
  const { value } = draft
  const contentType = contentTypeOf(draft)
  if (typeof value !== 'string')
    return (
      <p class="note">
        The value is that of the original record: {bytesText(value.length)} of {contentType}.
      </p>
    )
  const isJson = contentType.includes('json')
  const mistake = /^\s*[[{]/.test(value) ? jsonMistake(value) : undefined
  const isColoured = (isJson || mistake !== undefined) && value.length <= COLOURED_CHARACTERS_MAX
  return (
    <Field label="Value" hint={value === '' ? 'JSON or text' : isJson ? 'JSON' : 'Text'}>
      <div class="input value-editor">
        <div>
          <pre aria-hidden="true">
            {isColoured ? <Tokens tokens={[...jsonTokens(value)]} /> : value}
            {'\n'}
          </pre>
          <textarea
            class="mono"
            autofocus
            spellcheck={false}
            autocapitalize="off"
            value={value}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
        </div>
      </div>
      {mistake && (
        <p class="small attention">This is not valid JSON, so it will be stored as text. {mistake}.</p>
      )}
    </Field>
  )
}
