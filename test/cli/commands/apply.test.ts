import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { z } from 'zod'

import { PARTITIONS_PER_CLUSTER_MAX } from '../../../src/base/topic.ts'
import { KEYS_MAX } from '../../../src/services/access/keys.ts'
import { checkedApi } from '../../api/http/support/open-gateway.ts'
import { upTo } from '../../support/lists.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { startFaultyProxy } from '../faulty-proxy.ts'
import { runHere } from '../run-command.ts'

const EXAMPLE = /```yaml\n([^]*?)```/
  .exec(readFileSync('docs/guides/apply.md', 'utf8'))![1]!
  .replace('example.org', 'invalid')

test('synod apply', async (t) => {
  const { publicUrl: url } = await startLocalBroker(t)
  const folder = mkdtempSync(join(tmpdir(), 'synod-apply-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'synod.yaml')
  const api = checkedApi(url)
  const env: Record<string, string> = { SHOP_TOKEN: 'hush' }
  const apply = (text: string, flags = '', more = {}) => {
    writeFileSync(file, text)
    return runHere(['apply', '-f', file, '--url', url, ...flags.split(' ').filter(Boolean)], {
      ...env,
      ...more,
    })
  }
  const print = (flag: string) => runHere(['apply', flag, '--url', url], env)
  const stepsOf = async (text: string, flags = '') => {
    const { code, out, err } = await apply(text, `--json ${flags}`)
    assert.equal(code, 0, err)
    return JSON.parse(out).steps as { action: string; kind: string; name: string; secret?: string }[]
  }
  const titlesOf = async (text: string, flags = '') =>
    (await stepsOf(text, flags)).map(({ action, kind, name }) => `${action} ${kind} ${name}`)
  const get = async (path: string) => (await api.get(`/v1/${path}`).expect(200)).body
  const faultsOf = async (text: string, more = {}) => {
    const { code, err } = await apply(text, '', more)
    assert.equal(code, 64, err)
    return [...err.matchAll(/synod\.yaml:(\d+:\d+: .*)\n {2}\S/g)].map(([, fault]) => fault)
  }
  let shopKey = ''

  await t.test('a dry run changes nothing, and a file cannot lock its user out', async () => {
    assert.match(
      (await apply(EXAMPLE, '--dry-run')).out,
      /^\+ topic orders\n.*\n {4}config.retentionMs: 7d$/m,
    )
    assert.match((await faultsOf(EXAMPLE.replace('[admin]', '[observe]'))).join(), /The cluster is open/)
    assert.deepEqual((await get('topics')).items, [])
  })

  await t.test('the example of the manual is created once, with each secret shown once', async () => {
    const steps = await stepsOf(EXAMPLE)
    const secrets = steps.filter(({ secret }) => secret !== undefined)
    assert.deepEqual([steps.length, ...secrets.map(({ name }) => name)], [8, 'ops', 'shop', 'shop'])
    assert.doesNotMatch(JSON.stringify(steps), /hush/)
    env['SYNOD_API_KEY'] = secrets[0]!.secret!
    shopKey = secrets[2]!.secret!
    api.set('Authorization', `Bearer ${env['SYNOD_API_KEY']}`)
    const { at } = (await api.patch('/v1/topics/orders/schedules/weekly').send({ delay: '300d' })).body
    assert.deepEqual(await stepsOf(EXAMPLE, '--prune'), [])
    assert.equal((await get('topics/orders/schedules/weekly')).at, at)
    assert.equal((await get('topics/orders')).config.retentionBytes, 1e10)
    assert.equal((await get('topics/orders/webhooks/shop')).problem, undefined)
    assert.deepEqual(await titlesOf(EXAMPLE, '--resend-secrets'), ['change webhook shop'])
  })

  await t.test('what a broker stores in another form still matches', async () => {
    const text = `
topics:
  odd:
    groups: { g: { selection: { keys: [b, a, b] } } }
    schedules:
      long: { cron: '@yearly', value: { id: 12345678901234567891 } }
      json: { cron: '@yearly', text: '{"a": 1}', contentType: application/json }
      bytes: { cron: '@yearly', base64: aGk=, keyBase64: aGk=, headersBase64: { a: aGk= }, contentType: text/plain }
  typed: { config: { schema: { properties: { id: { maximum: 9223372036854775807 } } } } }
issuers:
  backend:
    kind: jwt
    issuer: https://shop.invalid
    audience: [synod]
    issuedAfter: 2020-01-01T01:00:00+01:00
    jwks: { keys: [{ kty: OKP, crv: Ed25519, use: sig, alg: EdDSA, kid: a, x: 2bax0aMmZg4kV2nmPa4dbOc2Jk4vIFwHBBUPpBIxLeQ }] }
    rules: [{ claim: level, value: 3, grants: ['read:odd'] }]
apiKeys:
  anonymous: { grants: ['read:odd'] }`
    const { limits } = await get('api-keys/anonymous')
    assert.equal((await stepsOf(text)).length, 8)
    assert.deepEqual(await stepsOf(text), [])
    assert.match((await api.get('/v1/topics/odd/schedules/long')).text, /12345678901234567891/)
    assert.deepEqual((await get('api-keys/anonymous')).limits, limits)
  })

  await t.test('the printed file changes nothing, and fits the schema for editors', async () => {
    const { out: printed } = await print('--print')
    assert.match(printed, /^# yaml-language-server: \$schema=[^]*12345678901234567891[^]*retentionMs: 7d/)
    assert.deepEqual(await stepsOf(printed, '--prune'), [])
    const schema = z.fromJSONSchema(JSON.parse((await print('--schema')).out))
    for (const text of [printed, EXAMPLE]) schema.parse(parse(text))
    for (const wrong of ['7days', 'true'])
      assert.ok(!schema.safeParse(parse(EXAMPLE.replace('7d', wrong))).success)
  })

  await t.test('all faults come with their places, and nothing is applied', async () => {
    const text = `topics:
  fresh:
  typo: { config: { retentionMs: 7days, retentionbytes: 1 } }
  orders:
    partitions: 2
    groups:
      mailer: { mode: ordered }
      other: { config: { deadLetterTopic: nowhere } }
    webhooks:
      plain: { url: 'https://a.invalid', secret: whsec_plain }
      unset: { url: 'https://a.invalid', headers: { A: '\${UNSET}' } }
    schedules:
      never: { cron: 0 9 * *, value: 1 }
apiKeys:
  ops: { grants: [observe] }`
    assert.deepEqual(await faultsOf(text), [
      '3:21: retentionMs is invalid.',
      "3:41: There is no field 'retentionbytes' here.",
      '5:5: The number of partitions is 3, and cannot shrink.',
      '7:17: The mode is "queue" and cannot be changed.',
      '8:26: There is no topic nowhere.',
      '10:42: secret is invalid.',
      '11:53: The variable UNSET is not set.',
      "13:16: The cron expression '0 9 * *' does not have five fields.",
      '15:10: This would take admin away from the API key that you are using.',
    ])
    const typed = `topics:
  bad: { config: { schema: { $ref: '#/nowhere' } } }
  fresh: { groups: { a: { config: { deadLetterTopic: bad } } } }`
    assert.deepEqual(await faultsOf(typed), [
      "2:20: The schema is refused, because the $ref '#/nowhere' is not in the schema.",
      '3:37: bad cannot take these dead letters.',
    ])
    writeFileSync(join(folder, 'order.json'), '{"type":"object","requird":["id"]}')
    const contradictory = `topics:
  orders: { groups: { mailer: { config: { deadLetterTopic: failed } } } }
  failed: { config: { schema: '@order.json' }, schedules: { a: { cron: '@daily', value: 1 } } }
  shut: { config: { closed: true, schema: '@missing.json' }, schedules: { a: { cron: '@daily', value: 1 } } }`
    assert.deepEqual(
      (await faultsOf(contradictory)).map((fault) => fault!.replace(/ENOENT.*/, '…')),
      [
        '2:43: failed cannot take these dead letters.',
        "3:82: The value does not match the topic's schema: the value must be object.",
        '4:35: missing.json cannot be read: …',
        '4:75: A closed topic takes no schedule.',
      ],
    )
    const forms = `topics:
  fresh:
    config: { schema: '@order.json' }
    schedules:
      a: { cron: '@daily', text: '{}' }
      b: { cron: '@daily', base64: e30= }
      c: { cron: '@daily', text: '1', contentType: application/json }
      d: { cron: '@daily', base64: e30=, contentType: application/json }
      e: { cron: '@daily', key: tombstone }`
    assert.deepEqual(await faultsOf(forms), [
      "5:28: The value does not match the topic's schema: the value is text, not JSON.",
      "6:28: The value does not match the topic's schema: the value is bytes, not JSON.",
      "7:28: The value does not match the topic's schema: the value must be object.",
    ])
    const { out, err } = await apply("topics: { fresh: { config: { schema: '@order.json' } } }", '--dry-run')
    assert.match(out, /config.schema.type: object/)
    assert.match(err, /synod.yaml:1:30: 'requird' is not a keyword.* Did you mean 'required'/)
    assert.deepEqual(await faultsOf('topics:\n  a:\n  a:\n'), ['3:3: Map keys must be unique.'])
    assert.deepEqual(
      await faultsOf('topics:\n  orders: { partitions: 4 }\napiKeys:', { SYNOD_API_KEY: shopKey }),
      [
        '2:3: This needs manage:orders, which shop does not have.',
        '3:1: This needs admin, which shop does not have.',
      ],
    )
    await api.get('/v1/topics/fresh').expect(404)
  })

  await t.test('removed settings return to their defaults, and a key keeps its secret', async () => {
    const text = EXAMPLE.replace(', retentionBytes: 10GB', '')
      .replace('leaseMs: 1m, ', '')
      .replace('produce:', 'read:')
    assert.deepEqual(await titlesOf(text), [
      'change topic orders',
      'change group mailer',
      'change api-key shop',
    ])
    assert.equal((await get('topics/orders')).config.retentionBytes, null)
    assert.equal((await get('topics/orders/groups/mailer')).config.leaseMs, 30_000)
    await checkedApi(url).get('/v1/topics/orders/records').auth(shopKey, { type: 'bearer' }).expect(200)
  })

  await t.test('a setting that deletes records needs --yes, and until then nothing is applied', async () => {
    await api.post('/v1/topics/failed/records').send({ n: 1 }).expect(201)
    const text = 'topics:\n  fresh:\n  failed: { config: { retentionMs: 1s } }'
    const { code, out, err } = await apply(text)
    assert.equal(code, 64)
    assert.match(out + err, /deletes the only record[^]*--yes/)
    await api.get('/v1/topics/fresh').expect(404)
    assert.deepEqual(await titlesOf(text, '--yes'), ['create topic fresh', 'change topic failed'])
  })

  await t.test('the faults that only a broker can find come before the first change too', async () => {
    const text = `topics:
  fresher:
    config: { cleanup: compact }
    webhooks:
      inside: { url: 'http://10.0.0.1/' }
      host: { url: 'https://a.invalid', headers: { Host: '\${SHOP_TOKEN}' } }
    schedules:
      keyless: { cron: '@daily', value: 1 }
  archived: { config: { archive: true } }
  failed: { config: { leaderDomains: nowhere } }
issuers:
  gone: { kind: jwt, issuer: 'https://127.0.0.1:9', audience: [synod], rules: [] }`
    const lines = (await faultsOf(text)).map((fault) => parseInt(fault!))
    assert.deepEqual(lines, [5, 6, 8, 9, 10, 12])
    await api.get('/v1/topics/fresher').expect(404)
  })

  await t.test('so do impossible starts, and partitions that exceed a limit only together', async () => {
    const starts = `topics:
  fresher:
    partitions: 2
    groups:
      fine: { from: 1@0 }
      typo: { from: newest }
      ahead: { from: 1@5 }
      foreign: { from: 'cursor:abc' }
    webhooks:
      third: { url: 'https://a.invalid', from: 2@0 }`
    assert.deepEqual(
      (await faultsOf(starts)).map((fault) => parseInt(fault!)),
      [6, 7, 8, 10],
    )

    const key = { name: 'small', grants: ['manage:*'], limits: { partitions: 3 } }
    const { id, secret } = (await api.post('/v1/api-keys').send(key).expect(201)).body
    const text = 'topics: { fresher: { partitions: 2 }, fresh: { partitions: 3 } }'
    assert.deepEqual(await faultsOf(text, { SYNOD_API_KEY: secret }), [
      '1:1: The file adds 4 partitions, but small may create only 3 more.',
    ])
    assert.equal((await apply(text.replace('3', '2'), '--dry-run', { SYNOD_API_KEY: secret })).code, 0)
    await api.delete(`/v1/api-keys/${id}`)
    const large = Array.from({ length: 20 }, (_, index) => `t${index}: { partitions: 1000 }`)
    assert.match(
      (await apply(`topics: { ${large.join()} }`, '--dry-run')).err,
      /the cluster has room for at most/,
    )
    await api.get('/v1/topics/fresher').expect(404)
  })

  await t.test('so do starts that an existing topic lacks', async () => {
    await api.post('/v1/topics/fresh/records').send({ n: 1 }).expect(201)
    const cursorOf = async (topic: string) => `cursor:${(await get(`topics/${topic}/records`)).cursor}`
    const text = `topics:
  fresh:
    partitions: 2
    groups:
      fine: { from: '0@1,1@0' }
      resumed: { from: '${await cursorOf('fresh')}' }
      ahead: { from: 0@2 }
      foreign: { from: '${await cursorOf('odd')}' }
      garbled: { from: 'cursor:abc' }
    webhooks:
      ahead: { url: 'https://a.invalid', from: 0@2 }`
    assert.deepEqual(
      (await faultsOf(text)).map((fault) => parseInt(fault!)),
      [7, 8, 9, 11],
    )
    assert.equal((await get('topics/fresh')).partitions.length, 1)
  })

  await t.test('so does a cycle of dead letters, unless an earlier step opens it', async () => {
    const cycle = `
  failed: { groups: { a: { config: { deadLetterTopic: fresher } } } }
  fresher: { webhooks: { a: { url: 'https://a.invalid', config: { deadLetterTopic: orders } } } }`
    assert.deepEqual(await faultsOf(`topics:${cycle}`), [
      '3:67: Other groups lead the dead letters of orders back to fresher.',
    ])
    await stepsOf(`topics:\n  orders: { groups: { mailer: } }${cycle}`, '--dry-run')
  })

  await t.test('so does each other limit that entries exceed only together', async () => {
    const many = (count: number, entry: (index: number) => string) =>
      `{ ${upTo(count)
        .map((index) => `n${index}: ${entry(index)}`)
        .join()} }`
    const { schemaBytes, partitions, ...room } = await get('topics/orders/room')
    assert.deepEqual(room, { groups: 998, webhooks: 4_999, ownWebhooks: 999, ownWebhookNames: ['shop'] })
    assert.ok(schemaBytes < 2 ** 24 && partitions < PARTITIONS_PER_CLUSTER_MAX)
    await checkedApi(url)
      .get('/v1/topics/orders/room')
      .auth(shopKey, { type: 'bearer' })
      .expect(200, { groups: 998 })

    // Filling a cluster takes too long, so the proxy reports one that is nearly full.
    const proxy = await startFaultyProxy(t, url)
    const [key] = (await get('api-keys')).items.filter(({ name }: { name: string }) => name === 'shop')
    const dryRun = (left: number) => {
      const bodies: Record<string, object> = {
        room: {
          ...room,
          groups: 2 * left,
          partitions: left,
          schemaBytes: 50 * left,
          webhooks: left,
          ownWebhooks: left,
        },
        'api-keys': { items: upTo(KEYS_MAX - left).map(() => key) },
      }
      proxy.fault = ({ path }) => {
        const body = bodies[path.split('?')[0]!.split('/').at(-1)!]
        return body && { status: 200, body: JSON.stringify(body) }
      }
      return runHere(['apply', '-f', file, '--dry-run', '--url', proxy.url], env)
    }
    writeFileSync(
      file,
      `topics:
  a: &typed { config: { schema: { type: object } } }
  b: *typed
  orders:
    groups: { a: , b: }
    webhooks: { a: &hook { url: 'https://a.invalid' }, b: *hook, shop: *hook }
apiKeys: ${many(2, () => '{ grants: [observe] }')}`,
    )
    assert.equal((await dryRun(2)).code, 0)
    assert.deepEqual((await dryRun(1)).err.match(/(?<=The file adds ).*/g), [
      '2 partitions, but the cluster has room for at most 1.',
      '98 schema bytes, but the cluster has room for at most 50.',
      '2 webhooks, but the cluster has room for at most 1.',
      '2 webhooks, but ops may create only 1 more.',
      '4 groups, but the topic has room for at most 2.',
      '2 API keys, but the cluster has room for at most 1.',
    ])

    const { jwks } = await get('issuers/backend')
    const issuer = (index: number) =>
      JSON.stringify({ kind: 'jwt', issuer: `https://n${index}.invalid`, audience: ['a'], jwks, rules: [] })
    assert.match(
      (await faultsOf(`issuers: ${many(19, issuer)}`)).join(),
      /^\S+ The cluster already has 20 issuers.$/,
    )
    assert.match((await faultsOf(`issuers: ${many(2, () => issuer(0))}`)).join(), /'n0' already accepts/)
  })

  await t.test(
    'a step that fails nevertheless has its place, and the steps before it are reported',
    async () => {
      writeFileSync(file, 'topics:\n  late:\n  fresh:\n    groups:\n      ahead:')
      const proxy = await startFaultyProxy(t, url)
      // Someone else creates the group after the plan was made.
      proxy.fault = async ({ method, path }) => {
        if (method === 'PUT' && path.endsWith('/ahead')) await api.put(path).expect(201)
      }
      const { code, out, err } = await runHere(['apply', '-f', file, '--json', '--url', proxy.url], env)
      assert.deepEqual([code, JSON.parse(out).applied, JSON.parse(out).steps.length], [1, false, 1])
      assert.match(err, /synod.yaml:5:7: Could not create group fresh\/ahead/)
      assert.deepEqual(await titlesOf('topics:\n  late:'), [])
    },
  )

  await t.test(
    '--prune asks, stays in the sections of the file, and keeps what is not for a file',
    async () => {
      await api.put('/v1/topics/_schemas').expect(201)
      const restoring = '/v1/topics/restoring'
      await api
        .put(restoring)
        .send({ config: { origin: 'backup' } })
        .expect(201)
      await api.put('/v1/topics/orders/schedules/once').send({ delay: '1d', value: 1 }).expect(201)
      await api
        .put(`${restoring}/copy/groups/kafka`)
        .send({ mode: 'ordered', positions: [], createdByKafka: true })
        .expect(({ ok }) => assert.ok(ok))
      const text = `
topics:
  orders: { config: { retentionMs: 7d }, groups: {}, webhooks: {}, schedules: {} }
  odd:
apiKeys: {}`
      assert.equal((await apply(text, '--prune')).code, 64)
      assert.deepEqual(await titlesOf(text), [])
      assert.deepEqual(await titlesOf(text, '--prune --yes'), [
        'change api-key anonymous',
        'delete group mailer',
        'delete webhook shop',
        'delete schedule weekly',
        ...['failed', 'fresh', 'late', 'typed'].map((name) => `delete topic ${name}`),
        'delete api-key shop',
      ])
      await api
        .patch(restoring)
        .send({ config: { origin: null } })
        .expect(200)
      const rest = `${text.replace('  odd:', '  odd:\n  restoring: { groups: {} }')}\nissuers: { machines: { kind: certificate, rules: [] } }`
      assert.deepEqual(await titlesOf(rest, '--prune --yes'), [
        'change issuer machines',
        'delete issuer backend',
      ])
      await get('topics/restoring/groups/kafka')
    },
  )

  await t.test('keys of one name change together, unless their rights differ', async () => {
    const create = (grant: string) =>
      api
        .post('/v1/api-keys')
        .send({ name: 'twin', grants: [grant] })
        .expect(201)
    const text = 'apiKeys: { twin: { grants: [operate] } }'
    await Promise.all([create('observe'), create('observe')])
    assert.deepEqual(await titlesOf(text), ['change api-key twin', 'change api-key twin'])
    await create('observe')
    assert.deepEqual(await faultsOf(text), ['1:12: 3 API keys with different rights have the name twin.'])
  })

  await t.test('--no-show-secrets creates no API key', async () => {
    const { out, err } = await apply('apiKeys: { new: { grants: [observe] } }', '--no-show-secrets')
    assert.match(out + err, /Nothing to do[^]*synod api-key create new --grant observe/)
  })
})
