import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Command } from 'commander'
import { withClientOptions, type ClientOptions } from '../../../src/cli/commands/options.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { DEAD_URL, runHere } from '../run-command.ts'

function urlsOf(...args: string[]): readonly string[] {
  const command = withClientOptions(new Command()).action(() => {})
  return command.parse(args, { from: 'user' }).opts<ClientOptions>().cluster.urls
}

test('a URL without a scheme uses TLS, unless it names this machine', () => {
  for (const host of ['localhost:8081', '127.0.0.1:8080', '[::1]:8080'])
    assert.deepEqual(urlsOf('--url', host), [`http://${host}`])
  for (const host of ['10.0.0.1:8080', 'localhost.example.com'])
    assert.deepEqual(urlsOf('--url', host), [`https://${host}`])
  assert.deepEqual(urlsOf('--url', 'HTTP://10.0.0.1:8080'), ['http://10.0.0.1:8080'])
})

test('--url takes several brokers, and replaces those of SYNOD_URL', (t) => {
  assert.deepEqual(urlsOf(), ['http://127.0.0.1:8080'])
  process.env['SYNOD_URL'] = 'x:1, y:2'
  t.after(() => delete process.env['SYNOD_URL'])
  assert.deepEqual(urlsOf(), ['https://x:1', 'https://y:2'])
  assert.deepEqual(urlsOf('--url', 'a,b', '--url', 'c,a'), ['https://a', 'https://b', 'https://c'])
})

test('the cluster secret is not used if any of the brokers would get it over plain HTTP', async () => {
  const env = { SYNOD_CLUSTER_SECRET: 'ab'.repeat(32) }
  const { code, err } = await runHere(['whoami', '--url', `${DEAD_URL},http://192.0.2.1`], env)
  assert.equal(code, EXIT.usage)
  assert.match(err, /not used over plain HTTP to http:\/\/192\.0\.2\.1/)
})
