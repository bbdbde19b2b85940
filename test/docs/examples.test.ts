import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { runInNewContext } from 'node:vm'
import { exampleFile } from '../../console/docs/render/examples.ts'
import { snippetsOf } from './snippets.ts'

const FENCES = { typescript: 'js', python: 'python', go: 'go', java: 'java' } as const

const textOf = (file: string): string => readFileSync(file, 'utf8')
const programsIn = (page: string, fence: string) => snippetsOf(textOf(page), [fence]).map(({ code }) => code)

// A registry shows only the README of a package, so that one holds copies.
test('the README of each client shows the producer and the subscriber of examples/, and no other program', () => {
  for (const language of Object.keys(FENCES) as (keyof typeof FENCES)[])
    assert.deepEqual(programsIn(`clients/${language}/README.md`, FENCES[language]), [
      textOf(exampleFile(language, 'producer')),
      textOf(exampleFile(language, 'subscriber')),
    ])
})

test('README.md shows examples/live.html', () => {
  assert.deepEqual(programsIn('README.md', 'html'), [textOf('examples/live.html')])
})

test('with encodeKey of docs/guides/browsers.md, a name cannot become a prefix or another grant', () => {
  const [line] = /^const encodeKey.*$/m.exec(textOf('docs/guides/browsers.md'))!
  assert.equal(runInNewContext(`${line}; encodeKey("a* o'b/c@d.org")`), 'a%2A%20o%27b%2Fc%40d.org')
})
