import { SettingInput } from './input.tsx'
import { Meaning } from './table.tsx'
import { mistakeIn, settingOf, valueText, type SettingName, type SettingValue } from './values.ts'

interface SettingEditorProps {
  name: SettingName
  before: SettingValue
  value: SettingValue
  onChange: (value: SettingValue) => void
}

/** The content of a dialog that changes one setting. */
export function SettingEditor({ name, before, value, onChange }: SettingEditorProps) {
  const isChanged = value !== before && mistakeIn(name, value) === undefined
  return (
    <>
      <Meaning doc={settingOf(name).doc} />
      <SettingInput name={name} label={name} value={value} onChange={onChange} />
      <Difference before={valueText(name, before)} after={isChanged ? valueText(name, value) : undefined} />
    </>
  )
}

export function Difference({ before, after }: { before: string; after: string | undefined }) {
  return (
    <p role="status">
      {after === undefined ? (
        <>
          The current value is <b>{before}</b>.
        </>
      ) : (
        <>
          This changes the value from <b>{before}</b> to <b>{after}</b>.
        </>
      )}
    </p>
  )
}
