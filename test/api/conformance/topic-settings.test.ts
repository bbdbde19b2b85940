import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { describeSetting } from '../../../src/base/settings.ts'

import { TOPIC_SETTINGS, topicSettings } from '../../../src/base/topic-settings.ts'

test('the manual shows every topic setting as it is defined', () => {
  const rows = Object.entries(TOPIC_SETTINGS).map(
    ([name, setting]) =>
      `| \`${name}\` | ${setting.default} | ${describeSetting(topicSettings, setting)} |\n`,
  )
  const table = `| topic setting | default | meaning |\n|---|---|---|\n${rows.join('')}\n`
  assert.ok(
    readFileSync('docs/reference/topics.md', 'utf8').includes(table),
    `docs/reference/topics.md needs this table:\n${table}`,
  )
})
