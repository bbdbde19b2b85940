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
  needs: Need
  onChange: () => void
}

export function SettingRow({
  name,
  value,
  byDefault = settingOf(name).default,
  needs,
  onChange,
}: SettingRowProps) {
  const { isFixed, doc } = settingOf(name)
  return (
    <Row name={name} doc={doc} value={valueText(name, value)} byDefault={valueText(name, byDefault)}>
      {!isFixed && (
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
  byDefault: string
  children?: ComponentChildren
}

export function Row({ name, doc, value, byDefault, children }: RowProps) {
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
      </td>
      <td class="wide-only faint">{byDefault}</td>
      <td class="action">{children}</td>
    </tr>
  )
}

/** The documentation of a setting puts code in backticks. */
export function Meaning({ doc }: { doc: string }) {
  return (
    <p class="muted">{doc.split('`').map((part, index) => (index % 2 === 0 ? part : <code>{part}</code>))}</p>
  )
}
