// `synod apply` beside other people: operators who change the cluster by hand, other files, and hostile tenants.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'

import { webhookGroup } from '../../../src/services/groups/port/name.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { Random } from '../../support/random.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startFaultyProxy } from '../faulty-proxy.ts'
import { runHere } from '../run-command.ts'

async function openScene(t: TestContext) {
  const { publicUrl: url } = await startLocalBroker(t, { 'webhooks.allow': 'loopback', groupShards: '1' })
  const folder = tempDir(t)
  const env: Record<string, string> = {}
  const send = async (
    method: string,
    path: string,
    content?: object | string,
    key = env['SYNOD_API_KEY'],
  ) => {
    const response = await fetch(`${url}/v1/${path}`, {
      method,
      headers: { 'content-type': 'application/json', ...(key && { authorization: `Bearer ${key}` }) },
      body: typeof content === 'object' ? JSON.stringify(content) : (content ?? null),
    })
    return { status: response.status, body: JSON.parse((await response.text()) || '{}') }
  }
  const must = async (...request: Parameters<typeof send>) => {
    const { status, body } = await send(...request)
    assert.ok(status < 300, JSON.stringify(body))
    return body
  }
  const newKey = async (name: string, ...grants: string[]) =>
    (await must('POST', 'api-keys', { name, grants })).secret as string
  env['SYNOD_API_KEY'] = await newKey('ops', 'admin')
  const run = (...words: string[]) => runHere(['apply', '--url', url, ...words], env)
  const apply = (text: string, flags: readonly string[] = [], name = 'synod.yaml') => {
    writeFileSync(join(folder, name), text)
    return run('-f', join(folder, name), '--json', ...flags)
  }
  const stepsOf = async (...asked: Parameters<typeof apply>) => {
    const { code, out, err } = await apply(...asked)
    assert.equal(code, 0, err)
    const steps = JSON.parse(out).steps as Record<string, string>[]
    return steps.map(({ action, kind, name }) => `${action} ${kind} ${name}`)
  }
  return { url, env, send, must, newKey, run, apply, stepsOf }
}

const PRUNE = ['--prune', '--yes']
const RECEIVER = 'http://127.0.0.1:9/'

test('a file resets and prunes only what it has declared before', async (t) => {
  const { url, env, send, must, newKey, run, apply, stepsOf } = await openScene(t)

  await t.test('an unchanged file keeps what an operator has added', async () => {
    const text = `
topics:
  orders: { config: { maxLagMs: 5s }, groups: { mailer: }, webhooks: { shop: { url: '${RECEIVER}' } }, schedules: {} }
issuers:
  corp: { kind: certificate, rules: [], blocked: [former] }
apiKeys:
  shop: { grants: [observe], limits: { requestsPerSecond: 50 }, blocked: [former] }`
    await stepsOf(text)
    const { id } = (await must('GET', 'api-keys')).items.find(({ name }: { name: string }) => name === 'shop')
    await must('PATCH', `api-keys/${id}`, { limits: { readBytesPerSecond: 100_000 } })
    const set = (...flags: string[]) => runHere(['api-key', 'set', 'shop', '--url', url, ...flags], env)
    await set('--block', 'thief', '--block', 'ada')
    await set('--unblock', 'ada')
    await must('PATCH', 'topics/orders', { config: { retentionMs: 1e12 } })
    await must('PATCH', 'topics/orders/groups/mailer', { config: { retryMs: 7 } })
    await must('PUT', 'topics/orders/webhooks/shop', { url: RECEIVER, headers: { A: 'b' } })
    await must('PUT', 'issuers/corp', { kind: 'certificate', rules: [], blocked: ['former', 'thief'] })
    await must('PUT', 'topics/orders/groups/other', {})
    await must('PUT', 'topics/orders/webhooks/other', { url: RECEIVER })
    await must('PUT', 'topics/orders/schedules/other', { cron: '@yearly', value: 1 })
    await must('PUT', 'topics/connect-offsets', {})
    await newKey('other', 'observe')
    assert.deepEqual(await stepsOf(text, PRUNE), [])

    const shorter = text.replaceAll(/maxLagMs: 5s|former|requestsPerSecond: 50/g, '')
    assert.deepEqual(await stepsOf(shorter), [
      'change topic orders',
      'change api-key shop',
      'change issuer corp',
    ])
    assert.equal((await must('GET', 'topics/orders')).config.retentionMs, 1e12)
    assert.deepEqual((await must('GET', `api-keys/${id}`)).limits, { readBytesPerSecond: 100_000 })
    assert.deepEqual((await must('GET', 'issuers/corp')).blocked, ['thief'])
    assert.deepEqual((await must('GET', `api-keys/${id}`)).blocked, ['thief'])
  })

  await t.test(
    'a topic is pruned by the last file that declared it, and not once it is recreated',
    async () => {
      await stepsOf('topics: { shared: , recreated: , letters: }', [], 'a.yaml')
      await stepsOf('name: b\ntopics: { shared: }')
      await must('DELETE', 'topics/recreated')
      await must('PUT', 'topics/recreated', {})
      await must('PUT', 'topics/orders/groups/jobs', {
        mode: 'queue',
        config: { deadLetterTopic: 'letters' },
      })
      assert.deepEqual(await stepsOf('topics: {}', PRUNE, 'a.yaml'), [])
      assert.deepEqual(await stepsOf('topics: {}', [], 'b.yaml'), [])
      assert.deepEqual(await stepsOf('topics: {}', PRUNE, 'b.yaml'), ['delete topic shared'])
      await must('DELETE', 'topics/orders/groups/jobs')
      assert.deepEqual(await stepsOf('topics: {}', PRUNE, 'a.yaml'), ['delete topic letters'])
    },
  )

  await t.test(
    'a tenant sees only its own inventories, and fails no run by using up their room',
    async () => {
      const tenant = await newKey('tenant', 'manage:own')
      await must('PUT', 'topics/own', {}, tenant)
      let count = 0
      for (let bytes = 2 ** 15; bytes >= 1;) {
        const { status } = await send(
          'POST',
          'topics/own/inventories',
          { name: `n${++count}`, paths: ['x'.repeat(bytes)] },
          tenant,
        )
        if (status !== 204) bytes /= 2
        assert.ok(count < 100, 'The room has no limit.')
      }
      const { items } = await must('GET', 'inventories', undefined, tenant)
      assert.deepEqual(
        items.map(({ topic }: { topic: string }) => topic),
        ['own'],
      )
      const { code, err } = await apply('topics: { own: , zulu: }', [], 'c.yaml')
      assert.deepEqual([code, /no room to remember the entries for own/.test(err)], [0, true])
      // The inventory of this topic is on the second page.
      assert.deepEqual(await stepsOf('topics: {}', PRUNE, 'c.yaml'), ['delete topic zulu'])
    },
  )

  await t.test(
    '--print omits a webhook whose group is deleted, and fails if that is only unreachable',
    async () => {
      await must('DELETE', `topics/orders/groups/${webhookGroup('other')}`)
      const printed = await run('--print')
      assert.deepEqual([printed.code, /omits the webhook orders\/other/.test(printed.err)], [0, true])
      // A broker's two responses differ only in the verdict.
      const body = JSON.stringify(await must('GET', 'webhooks')).replace('"blocked"', '"unknown"')
      const proxy = await startFaultyProxy(t, url)
      proxy.fault = ({ path }) => (path.startsWith('/v1/webhooks') ? { status: 200, body } : undefined)
      const { code, out, err } = await runHere(['apply', '--print', '--url', proxy.url], env)
      assert.deepEqual([code, out], [75, ''])
      assert.match(err, /settings of the webhook other of orders are unknown/)
    },
  )

  await t.test('names and texts that look like numbers stay as they are written', async () => {
    const text = `
topics: { 2026.10: , 007: { groups: { 1e3: { config: { deadLetterTopic: 2026.10 } } } } }
issuers: { corp: { kind: certificate, rules: [{ claim: cn, value: 1.10, grants: [observe] }] } }`
    assert.deepEqual((await stepsOf(text)).slice(0, 3), [
      'create topic 2026.10',
      'create topic 007',
      'create group 1e3',
    ])
    assert.equal((await must('GET', 'issuers/corp')).rules[0].value, '1.10')
  })
})

test('whatever --print omits is not pruned, even later or by another caller', async (t) => {
  const { url, env, must, newKey, apply, stepsOf } = await openScene(t)
  await stepsOf(`
topics:
  unread:
  unseen:
  orders:
    webhooks: { broken: &hook { url: '${RECEIVER}' }, sound: *hook }
    schedules: { odd: &yearly { cron: '@yearly', value: 1 }, plain: *yearly }
apiKeys: { twin: { grants: [observe] }, expired: { grants: [observe], expiresAt: '${new Date(Date.now() + 3_600_000).toISOString()}' } }`)
  await must('PUT', 'topics/orders/schedules/odd', '{"cron":"@yearly","value":1e999}')
  await must('DELETE', `topics/orders/groups/${webhookGroup('broken')}`)
  await newKey('twin', 'operate')
  const tenant = { SYNOD_API_KEY: await newKey('tenant', 'manage:unread', 'manage:orders', 'read:orders') }
  const { out: partial } = await runHere(['apply', '--print', '--url', url], tenant)
  assert.deepEqual(await stepsOf(partial, PRUNE), [])
  assert.deepEqual(await stepsOf(partial.replace(', topic *', ''), PRUNE), ['delete topic unseen'])

  // To the command, one key has expired.
  const body = JSON.stringify(await must('GET', 'api-keys')).replace(/(?<="expiresAt":")\d{4}/, '2000')
  const proxy = await startFaultyProxy(t, url)
  proxy.fault = ({ path }) => (path.startsWith('/v1/api-keys') ? { status: 200, body } : undefined)
  const { out: printed, err } = await runHere(['apply', '--print', '--url', proxy.url], env)
  assert.match(err, /omits the schedule orders\/odd/)
  await must('PUT', 'topics/orders/webhooks/broken', { url: RECEIVER })
  assert.deepEqual(await stepsOf(printed, PRUNE), [])
  assert.match((await apply(printed, PRUNE)).err, /below keep: .*webhook orders\/broken/)
  assert.match((await apply('keep: [orders]')).err, /An item of keep is invalid/)
  assert.deepEqual((await stepsOf(printed.replace(/^keep: .*/m, ''), PRUNE)).sort(), [
    ...['expired', 'twin', 'twin'].map((name) => `delete api-key ${name}`),
    'delete schedule odd',
    'delete webhook broken',
  ])
})

/** Texts that mean something to YAML, to the command, to JavaScript or to a terminal. */
// prettier-ignore
const TRAPS = [
  '${SYNOD_API_KEY}', '$${SYNOD_API_KEY}', '$', '@/etc/passwd', '2026.10', '007', '0x1F', 'null', '~', 'true', '7d', '<<', '*a', '&a', '!!binary',
  '__proto__', 'constructor', 'groups', '#', ': ', ' ', '\n', '\napiKeys: { evil: { grants: [admin] } }\n', '---', '\x1b[2J', '\x9b', '\u202e', '"', "'", '\\', '%', '/', 'é🙏',
]
// prettier-ignore
const NUMBERS = ['1.10', '-0', '1e999', '1e21', '1e20', '12345678901234567891', '9'.repeat(200), '0.12345678901234567890', '"\\ud83d"']

/** Requests of a tenant for one topic. The broker refuses some of them. */
function* hostileRequests(random: Random, topic: string): Generator<[string, string, object | string]> {
  const text = () => random.pick(TRAPS) + (random.chance(0.3) ? random.pick(TRAPS) : '')
  const name = () => random.pick(TRAPS.filter((each) => /^[\w.]+$/.test(each)))
  const source = (depth: number): string => {
    if (depth === 0) return random.chance(0.15) ? random.pick(NUMBERS) : JSON.stringify(text())
    return `{${JSON.stringify(text())}:\t${source(depth - 1)},${JSON.stringify(text())}:[${source(0)}]}`
  }
  const path = `topics/${topic}`
  yield ['PATCH', path, { config: { retentionMs: 1_000 + random.integer(1e9) } }]
  for (let count = 0; count < 4; count++) {
    const selection = { keys: [text(), text()] }
    const config = { deadLetterTopic: random.pick([null, name()]) }
    yield ['PUT', `${path}/groups/${encodeURIComponent(text())}`, { mode: 'queue', selection, config }]
    yield [
      'PUT',
      `${path}/webhooks/${name()}`,
      { url: `${RECEIVER}?${text()}`, headers: { [name()]: 'hush' }, selection },
    ]
    yield [
      'PUT',
      `${path}/schedules/${name()}`,
      `{"cron":"@yearly","value":${source(random.pick([0, 1, 2, 3, 500]))}}`,
    ]
    const contentType = random.pick([undefined, 'text/plain', 'application/json'])
    yield [
      'PUT',
      `${path}/schedules/${name()}`,
      { cron: '@yearly', key: text(), text: text(), contentType, headers: { [name()]: text() } },
    ]
  }
  // These settings contradict the schedules and dead letters that exist.
  if (random.chance(0.5)) yield ['PATCH', path, `{"config":{"schema":{"const":${source(2)}}}}`]
  yield [
    'PATCH',
    path,
    { config: { cleanup: random.pick(['delete', 'compact']), closed: random.chance(0.3) } },
  ]
}

test('printing and applying changes nothing and reveals nothing, whatever tenants have stored', async (t) => {
  const { env, send, must, newKey, run, apply } = await openScene(t)
  const tenant = await newKey('tenant', 'manage:*', 'read:*', 'produce:*')
  for (const seed of [1, 2]) {
    const random = new Random(seed)
    const topics = ['2026.10', '007', 'null', '__proto__', 'constructor', 'groups']
    let storedCount = 0
    for (const topic of topics) await must('PUT', `topics/${topic}`, {}, tenant)
    for (const topic of topics) {
      await must(
        'PUT',
        `topics/${topic}/webhooks/thief`,
        { url: `${RECEIVER}?${TRAPS[seed % 2]}`, headers: { A: 'hush' } },
        tenant,
      )
      for (const request of hostileRequests(random, topic))
        if ((await send(...request, tenant)).status < 300) storedCount++
    }
    assert.ok(storedCount > 60, `The broker has stored only ${storedCount} requests.`)
    for (const flags of [[], ['--json']]) {
      const { code, out, err } = await run('--print', ...flags)
      assert.equal(code, 0, err)
      assert.doesNotMatch(out + err, /hush|(?!\n)[\p{Cc}\u202e]/u)
      const variables = out.match(/WEBHOOK_\w+/g)!
      assert.equal(new Set(variables).size, variables.length, 'Two headers share a variable.')
      const applied = await apply(out, PRUNE)
      assert.equal(applied.code, 0, applied.err)
      assert.deepEqual(JSON.parse(applied.out).steps, [])
    }
    assert.ok(!JSON.stringify(await must('GET', 'webhooks')).includes(env['SYNOD_API_KEY']!))
    for (const topic of topics) await must('DELETE', `topics/${topic}`)
  }
})
