import assert from 'node:assert/strict'
import { describe, test } from 'node:test'

import { SynodError } from '../../../../src/base/errors.ts'
import { preferredType } from '../../../../src/api/http/routes/pages.ts'
import { errorOf } from '../../../support/errors.ts'

const OFFERED = ['text/markdown', 'text/html', 'application/json'] as const

describe('preferredType', () => {
  test('picks the first type if the client accepts anything', () => {
    for (const accept of [undefined, '*/*', 'text/*', 'text/html;q=0.5, */*'])
      assert.equal(preferredType(accept, OFFERED), 'text/markdown', accept)
  })

  test('gives a browser HTML and a program JSON', () => {
    const browser = 'text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,*/*;q=0.8'
    assert.equal(preferredType(browser, OFFERED), 'text/html')
    assert.equal(preferredType('application/json', OFFERED), 'application/json')
    assert.equal(preferredType('application/*;q=0.9, Text/HTML;Q=0.2', OFFERED), 'application/json')
  })

  test('rejects a request that accepts no offered type', () => {
    for (const accept of ['image/png', '', 'text/html;q=0', 'text/*;q=x', '*/*;q=7'])
      assert.throws(
        () => preferredType(accept, OFFERED),
        errorOf(SynodError, { code: 'not-acceptable', hint: /text\/html/ }),
        accept,
      )
  })
})
