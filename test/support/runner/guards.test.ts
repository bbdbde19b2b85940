import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { GUARDS, missedGuards } from './guards.ts'

const found = (page: string, pattern: RegExp) => readFileSync(`docs/${page}.md`, 'utf8').match(pattern)!

test('each guarantee, grant and kind of credential has a guard for each protocol, or below them all', () => {
  const promises = [
    ...found('explanation/guarantees', /^\d+(?=\. \*\*)/gm).map((number) => `guarantee ${number} `),
    ...found('guides/access', /(?<=^\| `)[a-z]+(?=[:`])/gm).map((right) => `grant ${right}`),
    ...['grants for record keys', 'API keys', 'tokens', 'JWTs', 'client certificates'],
  ]
  const unguarded = promises.filter((promise) => {
    const covered = GUARDS.flatMap((guard) => (guard.promises.includes(promise) ? guard.protocols : []))
    return !covered.includes('all') && !['http', 'ws', 'kafka'].every((each) => covered.includes(each))
  })
  assert.deepEqual(unguarded, [])
})

test('the runner notices a guard that has left the quick tier', () => {
  const moved = GUARDS.find(({ name }) => name !== undefined)!
  const files = GUARDS.map(({ file }) => file)
  const names = GUARDS.flatMap((guard) => (guard === moved ? [] : (guard.name ?? [])))
  assert.deepEqual(missedGuards(files, names), [moved])
})
