import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import { LineSplitter } from '../../../../../src/api/http/ingest/line-splitter.ts'

function split(chunks: readonly string[], lineBytesMax = 1_000) {
  const splitter = new LineSplitter(lineBytesMax)
  const lines = chunks.flatMap((chunk) => [...splitter.push(Buffer.from(chunk))])
  return [...lines, ...splitter.end()].map(({ number, source, byteCount }) => ({
    number,
    text: source.toString(),
    byteCount,
  }))
}

test('lines do not depend on chunk boundaries', () => {
  fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom('a', 'é', '\n', '{') })), (chunks) => {
      const body = chunks.join('')
      const lines = split(chunks)
      const expected = body.split('\n').map((text, index) => [index + 1, text])
      const found = lines.map(({ number, text }) => [number, text])
      const [filled, expectedFilled] = [found, expected].map((all) => all.filter(([, text]) => text !== ''))
      assert.deepEqual(filled, expectedFilled)
      const byteCount = lines.reduce((sum, line) => sum + line.byteCount, 0)
      assert.equal(byteCount, Buffer.byteLength(body))
    }),
  )
})

test('an oversized line is rejected with its number before it ends', () => {
  assert.equal(split(['aaaa\naaaa'], 4).length, 2)
  const splitter = new LineSplitter(4)
  assert.equal([...splitter.push(Buffer.from('a\naaa'))].length, 1)
  assert.equal(splitter.heldBytes, 3)
  assert.throws(() => [...splitter.push(Buffer.from('aa'))], {
    code: 'record-too-large',
    facts: { line: 2 },
  })
})
