import { test } from 'node:test'
import { Reader } from '../../docs/reader.ts'
import { followExamples, followKeyExamples, TESTED_LANGUAGES } from './examples.ts'

// All languages share the cluster, so `bulk` also shows that each client recognizes the load of another one.
test('the programs of examples/', async (t) => {
  const reader = new Reader(t)
  await reader.follow({ language: 'sh', code: 'npm start', line: 1, shown: undefined })
  for (const language of TESTED_LANGUAGES) await t.test(language, () => followExamples(reader, language))
  if (TESTED_LANGUAGES.includes('typescript')) await t.test('record keys', () => followKeyExamples(reader))
  await reader.stop()
})
