import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { describeSetting } from '../../../src/base/settings.ts'

import { GROUP_SETTINGS, groupSettings } from '../../../src/services/groups/port/settings.ts'

test('the manual shows every group setting as it is defined', () => {
  const rows = Object.entries(GROUP_SETTINGS).map(([name, setting]) => {
    const inQueue = 'queueDefault' in setting ? `; ${setting.queueDefault} in a queue` : ''
    const range = setting.kind === 'number' ? `${setting.min}–${setting.max}` : ''
    return `| \`${name}\` | ${setting.default}${inQueue} | ${range} | ${describeSetting(groupSettings, setting)} |\n`
  })
  const table = `| group setting | default | range | meaning |\n|---|---|---|---|\n${rows.join('')}\n`
  assert.ok(
    readFileSync('docs/reference/group-reference.md', 'utf8').includes(table),
    `docs/reference/group-reference.md needs this table:\n${table}`,
  )
})
