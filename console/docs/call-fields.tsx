import type { Call } from '../snippets/call.ts'
import type { ApiParameter, Operation } from './openapi.ts'
import { Field } from '../ui/controls.tsx'

const PLACES = { path: 'params', query: 'query', header: 'headers' } as const
/** OpenAPI does not list this header as a parameter, but the producer of a record chooses it. */
const CONTENT_TYPE: ApiParameter = { name: 'Content-Type', in: 'header', schema: {} }

interface CallFieldsProps {
  operation: Operation
  /** The example call. Parameters that it omits are collapsed under "Optional parameters". */
  example: Call
  call: Call
  onChange: (call: Call) => void
}

export function CallFields({ operation, example, call, onChange }: CallFieldsProps) {
  const { operationId, parameters = [], responses } = operation
  const valueIn = (of: Call, { name, in: place }: ApiParameter) => of[PLACES[place]]?.[name]
  const input = (parameter: ApiParameter) => {
    const place = PLACES[parameter.in]
    const set = (value: string) =>
      onChange({ ...call, [place]: { ...call[place], [parameter.name]: value || undefined } })
    return (
      <ParameterInput parameter={parameter} value={String(valueIn(call, parameter) ?? '')} onInput={set} />
    )
  }
  // A browser cannot add headers to the handshake of a WebSocket.
  const all = [...parameters, ...(operationId === 'produceRecord' ? [CONTENT_TYPE] : [])].filter(
    (each) => !('101' in responses && each.in === 'header'),
  )
  const others = all.filter((each) => valueIn(example, each) === undefined)
  return (
    <>
      {all.filter((each) => !others.includes(each)).map(input)}
      {typeof call.body === 'string' && (
        <TextInput label="Body" value={call.body} onInput={(body) => onChange({ ...call, body })} />
      )}
      {others.length > 0 && (
        <details>
          <summary>Optional parameters</summary>
          <div class="optional">{others.map(input)}</div>
        </details>
      )}
    </>
  )
}

interface InputProps {
  value: string
  onInput: (value: string) => void
}

function ParameterInput({
  parameter: { name, in: place, required = false, schema },
  value,
  onInput,
}: InputProps & { parameter: ApiParameter }) {
  const usual = schema.default as string | number | undefined
  return (
    <Field label={name} hint={place}>
      {schema.enum ? (
        <select class="input mono" value={value} onChange={(event) => onInput(event.currentTarget.value)}>
          <option value="" />
          {schema.enum.map((each) => (
            <option>{String(each)}</option>
          ))}
        </select>
      ) : (
        <input
          class="input mono"
          required={required}
          placeholder={usual?.toString() ?? ''}
          autocomplete="off"
          spellcheck={false}
          value={value}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
      )}
    </Field>
  )
}

export function TextInput({ label, value, onInput }: InputProps & { label: string }) {
  return (
    <Field label={label}>
      <textarea
        class="input mono"
        rows={Math.min(12, value.split('\n').length + 1)}
        spellcheck={false}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </Field>
  )
}
