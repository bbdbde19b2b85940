import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { describe, test } from 'node:test'
import { asCommandError, EXIT } from '../../../src/cli/process/errors.ts'

async function failureAt(host: string): Promise<readonly [number, string]> {
  const server = createServer().listen({ host, port: 0 })
  const [error] = (await once(server, 'error')) as [Error]
  const { exitCode, message } = asCommandError(error)
  return [exitCode, message]
}

describe('asCommandError', () => {
  test('names a host to listen on that is unknown or of another machine', async () => {
    const [code, sentence] = await failureAt('no-such-host.invalid')
    assert.equal(code, EXIT.unavailable)
    assert.match(sentence, /^Cannot resolve the listen host 'no-such-host\.invalid' \(E\w+\)\.$/)
    assert.deepEqual(await failureAt('192.0.2.1'), [
      EXIT.unavailable,
      '192.0.2.1 is not an address of this machine.',
    ])
  })
})
