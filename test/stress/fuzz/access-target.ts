import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import fc from 'fast-check'
import { startSecured } from '../../system/access/secured-cluster.ts'
import type { Random } from '../../support/random.ts'
import { ByteSource } from './byte-source.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

const CANARY = 'the-hidden-record'
const SEPARATORS = [
  '/',
  '//',
  '/./',
  '/../',
  '/%2e%2e/',
  '%2f',
  '%2F..%2F',
  '\\',
  '\\..\\',
  '%00',
  '#',
  '?',
  ';',
  '%23',
]
const NAMES = [
  'open',
  'open',
  'hidden',
  '%68idden',
  '%2568idden',
  'open*',
  '*',
  '_synod.audit',
  '_synod%2eaudit',
  '',
]
const ENDINGS = [
  '',
  '/records',
  '/partitions/0/records/0',
  '/partitions/0/offsets',
  '/stream?until=latest',
  '/groups',
]
const STARTS = [
  '/v1/topics/',
  '/v1/topics/',
  'http://x/v1/topics/',
  'http://x/v1/topics/open/../',
  '/readyz/../v1/topics/',
]

/** Sends exact bytes, which `fetch` would normalize or reject. */
function exchange(url: string, request: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1')
  socket.end(`${request}\r\nHost: localhost\r\nConnection: close\r\n\r\n`, 'latin1')
  return text(socket)
}

function drawTarget(random: Random): string {
  const names = Array.from({ length: 1 + random.integer(3) }, () => random.pick(NAMES))
  return (
    random.pick(STARTS) +
    names.reduce((path, name) => path + random.pick(SEPARATORS) + name) +
    random.pick(ENDINGS)
  )
}

/** No path leads a narrow key to another topic, and no changed credential is accepted. */
export const accessTarget: FuzzTarget = {
  name: 'access control, with path tricks and changed credentials',
  boundedCases: 400,
  async run({ cases, seed, scope }) {
    const cluster = await startSecured(asTestContext(scope), { brokers: 1 })
    const { as, admin } = cluster
    const { url } = cluster.broker('1')
    await as(admin.key, 'POST /v1/topics/open/records', { body: 'for all' })
    await as(admin.key, 'POST /v1/topics/hidden/records', { body: CANARY })
    const { key } = await cluster.createApiKey(['read:open*', 'read:_*'])
    const credentials = [admin.key, String((await as(admin.key, 'POST /v1/tokens')).body['token'])]
    let servedCount = 0

    const tryPath = async ({ random }: ByteSource) => {
      const target = drawTarget(random)
      const response = await exchange(url, `GET ${target} HTTP/1.1\r\nAuthorization: Bearer ${key}`)
      assert.match(response, /^HTTP\/1\.1 [24]/, target)
      if (!response.startsWith('HTTP/1.1 2'))
        return assert.doesNotMatch(response, /"suggestion":"hidden/, target)
      servedCount++
      assert.doesNotMatch(response, /hidden|_synod/, target)
    }
    const tryCredential = async (source: ByteSource) => {
      const valid = source.random.pick(credentials)
      const changed = source.mutate(Buffer.from(valid)).toString('latin1')
      // HTTP itself ignores surrounding white space, and a line break would end the header.
      if (changed.replaceAll(/^[ \t]+|[ \t]+$/g, '') === valid || /[\r\n]/.test(changed)) return
      const response = await exchange(url, `GET /v1/whoami HTTP/1.1\r\nAuthorization: Bearer ${changed}`)
      assert.match(response, /^HTTP\/1\.1 40[01]/, JSON.stringify(changed))
    }
    await fc.assert(
      fc.asyncProperty(fc.noBias(fc.nat()), async (draw) => {
        const source = new ByteSource(draw)
        await tryPath(source)
        await tryCredential(source)
      }),
      { numRuns: cases, seed },
    )
    assert.ok(servedCount > cases / 50, `Only ${servedCount} of ${cases} paths were served.`)
  },
}
