import { test } from 'node:test'
import { Reader } from '../../docs/reader.ts'
import { followExamples, TESTED_LANGUAGES } from './examples.ts'

// All languages share the cluster, so `bulk` also shows that each client recognizes the load of another one.
test('the programs of examples/', async (t) => {
  const reader = new Reader(t)
  await reader.follow({ language: 'sh', code: 'npm start', line: 1, shown: undefined })
  for (const language of TESTED_LANGUAGES) await t.test(language, () => followExamples(reader, language))
  await reader.stop()
})
