import { useState } from 'preact/hooks'
import { Segmented } from '../controls.tsx'
import { unitFor, unitsOf } from './units.ts'
import { mistakeIn, settingOf, valueText, type SettingName, type SettingValue } from './values.ts'

/** For settings that allow null: the word before the input, and the value that it starts with. */
const INSTEAD_OF_NULL: Partial<Record<SettingName, readonly [string, SettingValue]>> = {
  retentionMs: ['up to', 7 * 86_400_000],
  retentionBytes: ['up to', 1e9],
  compactWithinMs: ['within', 86_400_000],
  minInSync: ['at least', 2],
  maxAttempts: ['at most', 5],
  deadLetterTopic: ['copy them to', ''],
}

interface SettingInputProps {
  name: SettingName
  label: string
  value: SettingValue
  onChange: (value: SettingValue) => void
}

/** The control for one setting. While its text is no number, the value is NaN. */
export function SettingInput(props: SettingInputProps) {
  const { name, label, value, onChange } = props
  const setting = settingOf(name)
  if (setting.kind === 'word' || setting.kind === 'flag') {
    const values = (setting.kind === 'word' ? setting.words : [false, true]) as readonly SettingValue[]
    const options = values.map((each) => [each, valueText(name, each)] as const)
    return (
      <div>
        <Segmented label={label} options={options} value={value} onChange={onChange} />
      </div>
    )
  }
  const mistake = mistakeIn(name, value)
  const [word, suggestion] = INSTEAD_OF_NULL[name] ?? ['set to', 1]
  return (
    <div class="setting-input">
      <div class="row">
        {setting.nullMeans !== undefined && (
          <Segmented
            label={label}
            options={[
              [true, setting.nullMeans],
              [false, word],
            ]}
            value={value === null}
            onChange={(isNull) => onChange(isNull ? null : (value ?? suggestion))}
          />
        )}
        {typeof value === 'number' && <AmountInput {...props} value={value} />}
        {typeof value === 'string' && (
          <input
            class="input mono grow"
            aria-label={label}
            autocapitalize="off"
            value={value}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
        )}
      </div>
      {mistake !== undefined && (
        <p class="small trouble" role="alert">
          {mistake}
        </p>
      )}
    </div>
  )
}

function AmountInput({ name, label, value, onChange }: SettingInputProps & { value: number }) {
  const units = unitsOf(name)
  const [amount, setAmount] = useState(() => {
    const [, size] = unitFor(name, value)
    return { text: String(value / size), size }
  })
  const change = (text: string, size: number): void => {
    setAmount({ text, size })
    const number = text === '' ? Number.NaN : Number(text)
    // Round after converting units: 1.1 hours is a whole number of milliseconds, but not in floating point.
    onChange(size === 1 ? number : Math.round(number * size))
  }
  return (
    <span class="row">
      <input
        class="input"
        type="number"
        step="any"
        autofocus
        aria-label={label}
        aria-invalid={mistakeIn(name, value) !== undefined}
        value={amount.text}
        onInput={(event) => change(event.currentTarget.value, amount.size)}
      />
      {units.length > 1 && (
        <select
          class="input"
          aria-label="Unit"
          value={amount.size}
          onChange={(event) => change(amount.text, Number(event.currentTarget.value))}
        >
          {units.map(([unit, size]) => (
            <option value={size}>{unit}</option>
          ))}
        </select>
      )}
    </span>
  )
}
