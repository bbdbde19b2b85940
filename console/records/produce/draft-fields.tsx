import { listText } from '../../../src/base/display/words.ts'
import { Field } from '../../ui/controls.tsx'
import { ExactText } from '../../ui/exact/exact-text.tsx'
import { revealed } from '../../ui/exact/signs.ts'
import { bytesText } from '../../ui/format.ts'
import { jsonTokens } from '../values/json.ts'
import {
  afterEdit,
  asInTextArea,
  contentTypeOf,
  headerMistake,
  isJson,
  jsonMistake,
  type Draft,
} from './draft.ts'

const COLOURED_CHARACTERS_MAX = 4_000

export function DraftFields({ draft, edit }: { draft: Draft; edit: (change: Partial<Draft>) => void }) {
  const mistake = headerMistake(draft)
  const kept = draft.keptHeaders?.map(({ name }) => name) ?? []
  return (
    <>
      <Field label="Key" hint="Records with the same key stay in order.">
        <input
          class="input mono"
          autocomplete="off"
          spellcheck={false}
          placeholder={draft.keyBase64 === undefined ? 'None' : 'The key of the original'}
          value={draft.key}
          onInput={(event) => edit({ key: event.currentTarget.value, keyBase64: undefined })}
        />
        {draft.keyBase64 !== undefined && (
          <p class="small muted">
            The key stays <ExactText text={undefined} base64={draft.keyBase64} /> unless you type another.
          </p>
        )}
        <Unseen text={draft.key} />
      </Field>
      <ValueField draft={draft} onChange={(value) => edit({ value })} />
      <Field label="Content type">
        <input
          class="input mono"
          autocomplete="off"
          spellcheck={false}
          placeholder="None"
          value={contentTypeOf(draft)}
          onInput={(event) => edit({ contentType: event.currentTarget.value })}
        />
      </Field>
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
        {kept.length > 0 && (
          <p class="small muted">Copied unchanged, but not editable here: {listText(kept)}.</p>
        )}
      </Field>
    </>
  )
}

/** Lists the characters of the text that an input field cannot show, but that will be stored in the record. */
function Unseen({ text }: { text: string }) {
  const signs = revealed(text, { keepsLines: true, edges: [false, false] }).filter(({ isSign }) => isSign)
  const names = [...new Set(signs.map((sign) => sign.text))].slice(0, 5)
  if (names.length === 0) return null
  return (
    <p class="small muted">
      Also contains, and keeps:{' '}
      {names.map((name) => (
        <span class="sign">{name.slice(0, 24)}</span>
      ))}
    </p>
  )
}

/** The text area is transparent, and lies over a coloured copy of its text, which also gives it its height. */
function ValueField({ draft, onChange }: { draft: Draft; onChange: (value: string) => void }) {
  const { value } = draft
  if (typeof value !== 'string')
    return <p class="note">The value is that of the original record: {bytesText(value.length)}.</p>
  const wantsJson = isJson(draft)
  const mayBeJson = wantsJson || (draft.contentType === undefined && /^\s*[[{]/.test(value))
  const mistake = mayBeJson ? jsonMistake(value) : undefined
  const shown = asInTextArea(value)
  const isColoured = (wantsJson || mistake !== undefined) && value.length <= COLOURED_CHARACTERS_MAX
  return (
    <Field label="Value" hint={value === '' ? 'JSON or text' : wantsJson ? 'JSON' : 'Text'}>
      <div class="input value-editor">
        <div>
          <pre aria-hidden="true">
            {isColoured
              ? Array.from(jsonTokens(shown), ({ kind, text }) => <span class={`json-${kind}`}>{text}</span>)
              : shown}
            {'\n'}
          </pre>
          <textarea
            class="mono"
            autofocus
            spellcheck={false}
            autocapitalize="off"
            value={shown}
            onInput={({ currentTarget: area }) => onChange(afterEdit(value, area.value, area.selectionEnd))}
          />
        </div>
      </div>
      {mistake && (
        <p class="small attention">
          This is not valid JSON, so{' '}
          {wantsJson && draft.contentType ? 'it needs another content type' : 'it will be stored as text'}.{' '}
          {mistake}.
        </p>
      )}
      <Unseen text={value} />
    </Field>
  )
}
