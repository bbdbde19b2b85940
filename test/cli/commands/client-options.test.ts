import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Command } from 'commander'
import { withClientOptions, type ClientOptions } from '../../../src/cli/process/arguments.ts'

test('a URL without a scheme uses TLS, unless it names this machine', () => {
  const urlOf = (text: string) =>
    withClientOptions(new Command()).parse(['--url', text], { from: 'user' }).opts<ClientOptions>().url
  for (const host of ['localhost:8081', '127.0.0.1:8080', '[::1]:8080'])
    assert.equal(urlOf(host), `http://${host}`)
  for (const host of ['10.0.0.1:8080', 'localhost.example.com']) assert.equal(urlOf(host), `https://${host}`)
  assert.equal(urlOf('http://10.0.0.1:8080'), 'http://10.0.0.1:8080')
})
