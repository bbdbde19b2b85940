import type { ComponentChildren } from 'preact'
import type { Need } from '../../api/caller.ts'
import { Button } from '../controls.tsx'
import { settingOf, valueText, type SettingName, type SettingValue } from './values.ts'

export function SettingsTable({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <table class="settings-table">
      <thead>
        <tr>
          <th>{title}</th>
          <th>Value</th>
          <th class="wide-only">Default</th>
          <td />
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  )
}

interface SettingRowProps {
  name: SettingName
  value: SettingValue
  byDefault?: SettingValue
  note?: string | undefined
  needs: Need
  onChange: (() => void) | undefined
}

export function SettingRow({
  name,
  value,
  byDefault = settingOf(name).default,
  note,
  needs,
  onChange,
}: SettingRowProps) {
  const { isFixed, doc } = settingOf(name)
  return (
    <Row
      name={name}
      doc={doc}
      note={note}
      value={valueText(name, value)}
      byDefault={valueText(name, byDefault)}
    >
      {!isFixed && onChange && (
        <Button look="small" needs={needs} aria-label={`Change ${name}`} onClick={onChange}>
          Change
        </Button>
      )}
    </Row>
  )
}

interface RowProps {
  name: string
  doc: string
  value: string
  /** How other settings affect this one. */
  note?: string | undefined
  byDefault: string
  children?: ComponentChildren
}

export function Row({ name, doc, value, note, byDefault, children }: RowProps) {
  return (
    <tr>
      <th scope="row">
        <code>{name}</code>
        <Meaning doc={doc} />
      </th>
      <td>
        {value === byDefault ? (
          value
        ) : (
          <>
            <b>{value}</b>
            <p class="small faint phone-only">Default: {byDefault}</p>
          </>
        )}
        {note && <p class="small muted">{note}</p>}
      </td>
      <td class="wide-only faint">{byDefault}</td>
      <td class="action">{children}</td>
    </tr>
  )
}

/** Renders the description of a setting, with the parts in backticks as code. */
export function Meaning({ doc }: { doc: string }) {
  return (
    <p class="muted">{doc.split('`').map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))}</p>
  )
}
