import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { describe, test } from 'node:test'
import { freePorts, isPortFree, reservePort } from '../../../src/cli/dev/ports.ts'
import { upTo } from '../../support/lists.ts'

describe('freePorts', () => {
  test('returns distinct free ports below the ephemeral range', async () => {
    const ports = await freePorts(7, '127.0.0.1', new Set())
    assert.equal(new Set(ports).size, 7)
    for (const port of ports) {
      assert.ok(port < 32_768)
      assert.equal(await isPortFree(port, '127.0.0.1'), true)
    }
  })

  test('never returns a port again, although no process listens on it', async () => {
    const [port = 0] = await freePorts(1, '127.0.0.1', new Set())
    assert.equal(await reservePort(port, '127.0.0.1'), false)
  })

  test('skips excluded ports and fails if none is left', async () => {
    const all = new Set(upTo(65_536))
    await assert.rejects(freePorts(1, '127.0.0.1', all), /No free port/)
  })
})

test('isPortFree sees a listener', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  assert.equal(await isPortFree((server.address() as AddressInfo).port, '127.0.0.1'), false)
})
