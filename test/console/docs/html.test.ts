import assert from 'node:assert/strict'
import { describe, test } from 'node:test'

import { codeBlock, html, prose } from '../../../console/docs/render/html.ts'

describe('html', () => {
  test('escapes values in text and attributes, and never twice', () => {
    const link = html`<a href="${'"><script>'}">${'a & b'}</a>`
    assert.equal(link.html, '<a href="&quot;&gt;&lt;script&gt;">a &amp; b</a>')
    assert.equal(html`<p>${[link, link]}${7}</p>`.html, `<p>${link.html}${link.html}7</p>`)
  })

  test('renders backticks as code', () => {
    assert.equal(prose('Send `<x>` again.').html, 'Send <code>&lt;x&gt;</code> again.')
  })
})

test('code is coloured by its language, and a string hides what it contains', () => {
  const coloured = [...codeBlock('{"a":"null <1>","b":null}', 'json').html.matchAll(/"code-(\w+)">(.*?)</g)]
  assert.deepEqual(
    coloured.map(([, kind, text = '']) => `${kind} ${text.replaceAll('&quot;', '')}`),
    ['name a', 'string null &lt;1&gt;', 'name b', 'keyword null'],
  )
})
