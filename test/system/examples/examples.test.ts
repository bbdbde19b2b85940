import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Reader } from '../../docs/reader.ts'
import { followExamples, followGuide, followKeyExamples, TESTED_LANGUAGES } from './examples.ts'

// All languages share the cluster, so `bulk` also shows that each client recognizes the load of another one.
test('the programs of examples/', async (t) => {
  const reader = new Reader(t)
  await reader.follow({ language: 'sh', code: 'npm start', line: 1, shown: undefined })
  for (const [index, language] of TESTED_LANGUAGES.entries())
    await t.test(language, () => followExamples(reader, language, index))
  // The ordinary tests run the rest.
  if (!TESTED_LANGUAGES.includes('curl')) return reader.stop()
  await t.test('record keys', () => followKeyExamples(reader))
  for (const guide of ['docs/guides/bullmq.md', 'docs/guides/nats.md'])
    await t.test(guide, () => followGuide(reader, guide))
  await t.test('undoing a deletion', () => {
    const code = readFileSync('examples/backup/undo-deletion.sh', 'utf8')
    return reader.follow({
      language: 'sh',
      code,
      line: 1,
      shown: '…sent first\n…Restored 1 topic, 3 records, 1 group…sent second',
    })
  })
  await reader.stop()
})
