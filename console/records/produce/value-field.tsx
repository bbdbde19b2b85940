import { Field } from '../../ui/controls.tsx'
import { bytesText } from '../../ui/format.ts'
import { Tokens } from '../tokens.tsx'
import { jsonTokens } from '../values/json.ts'
import { contentTypeOf, jsonMistake, type Draft } from './draft.ts'

const COLOURED_CHARACTERS_MAX = 4_000

/** The text area is transparent, and lies over a coloured copy of its text, which also gives it its height. */
export function ValueField({ draft, onChange }: { draft: Draft; onChange: (value: string) => void }) {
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
