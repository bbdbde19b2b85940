import assert from 'node:assert/strict'
import { test } from 'node:test'

import { loginOf } from '../../../../src/api/http/server/browser-credentials.ts'
import type { RequestHead } from '../../../../src/api/http/server/request.ts'

function login(cookie: string): string | undefined {
  const headers = { cookie, host: 'synod.example', origin: 'https://synod.example' }
  return loginOf({ headers, socket: { encrypted: true } } as unknown as RequestHead, '0123abcd')
}

test('the login is the first cookie with its exact name', () => {
  assert.equal(login('a=1; __Host-synod-0123abcd=own; __Host-synod-0123abcd=later'), 'own')
  // A browser does not protect this name, because it does not begin with __Host-.
  assert.equal(login('a=1; \u00a0__Host-synod-0123abcd=forged'), undefined)
})
