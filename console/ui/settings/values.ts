import { GROUP_SETTINGS } from '../../../src/services/groups/port/settings.ts'
import type { Setting } from '../../../src/base/settings.ts'
import { TOPIC_SETTINGS } from '../../../src/base/topic-settings.ts'
import { amountText } from './units.ts'

/** The settings of topics and consumer groups. They can share one table, because no name occurs in both. */
const SETTINGS = { ...TOPIC_SETTINGS, ...GROUP_SETTINGS }

/** A schema is too large for a row of a table. */
export type SettingName = Exclude<keyof typeof SETTINGS, 'schema'>
export type SettingValue = number | string | boolean | null

export function settingOf(name: SettingName): Exclude<Setting, { kind: 'object' }> {
  return SETTINGS[name]
}

export function valueText(name: SettingName, value: SettingValue): string {
  if (value === null) return settingOf(name).kind === 'name' ? 'none' : (settingOf(name).nullMeans ?? '')
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  return typeof value === 'number' ? amountText(name, value) : value
}

/** Why the broker would reject a value, in the units that the user sees. */
export function mistakeIn(name: SettingName, value: SettingValue): string | undefined {
  const setting = settingOf(name)
  if (setting.kind === 'name' && typeof value === 'string' && !setting.pattern.test(value))
    return 'Enter the name of a topic.'
  if (setting.kind !== 'number' || typeof value !== 'number') return undefined
  if (setting.hasFractions && Number.isNaN(value)) return 'Enter a number.'
  if (!setting.hasFractions && !Number.isInteger(value)) return 'Enter a whole number.'
  if (value < setting.min) return `The minimum is ${amountText(name, setting.min)}.`
  return value > setting.max ? `The maximum is ${amountText(name, setting.max)}.` : undefined
}
