import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'

const headingsOf = (language: string) =>
  readFileSync(`clients/${language}/README.md`, 'utf8').match(/^##+ .*/gm)

test('the READMEs of the libraries have the same sections in the same order', () => {
  for (const language of ['python', 'go', 'java'])
    assert.deepEqual(headingsOf(language), headingsOf('typescript'), language)
})
