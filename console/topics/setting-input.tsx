import { useState } from 'preact/hooks'
import { Segmented } from '../ui/controls.tsx'
import { mistakeIn, settingOf, valueText, type SettingName, type SettingValue } from './sentences.ts'
import { unitFor, unitsOf } from './units.ts'

/** The values that the input starts with when the user replaces null by a number. */
const SUGGESTIONS: Partial<Record<SettingName, number>> = {
  retentionMs: 7 * 86_400_000,
  retentionBytes: 1e9,
  minInSync: 2,
}

interface SettingInputProps {
  name: SettingName
  label: string
  value: SettingValue
  onChange: (value: SettingValue) => void
}

/** The control for one setting of a topic. While its text is no number, the value is NaN. */
export function SettingInput(props: SettingInputProps) {
  const { name, label, value, onChange } = props
  const setting = settingOf(name)
  if (setting.kind !== 'number') {
    const values = (setting.kind === 'word' ? setting.words : [false, true]) as readonly SettingValue[]
    const options = values.map((each) => [each, valueText(name, each)] as const)
    return (
      <div>
        <Segmented label={label} options={options} value={value} onChange={onChange} />
      </div>
    )
  }
  const mistake = mistakeIn(name, value)
  return (
    <div class="setting-input">
      <div class="row">
        {setting.nullMeans !== undefined && (
          <Segmented
            label={label}
            options={[
              [true, setting.nullMeans],
              [false, name === 'retentionMs' ? 'after' : name === 'retentionBytes' ? 'at' : 'at least'],
            ]}
            value={value === null}
            onChange={(isNull) => onChange(isNull ? null : (value ?? SUGGESTIONS[name] ?? setting.min))}
          />
        )}
        {typeof value === 'number' && <AmountInput {...props} value={value} />}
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
    // 1.1 hours is a whole number of milliseconds, but not in floating point.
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
