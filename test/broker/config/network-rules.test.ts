import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfig } from '../../../src/broker/config/config.ts'
import {
  checkKafka,
  checkPortsDiffer,
  checkTls,
  internalNetwork,
} from '../../../src/broker/config/network-rules.ts'
import { SCHEMA } from '../../../src/broker/config/schema.ts'

function problems(given: object): string {
  const found: string[] = []
  const settings = SCHEMA.parse({ brokerId: 1, ...given })
  for (const check of [checkTls, checkPortsDiffer, checkKafka])
    check(settings, (problem) => found.push(problem))
  return found.join('\n')
}

test('a public address beyond loopback needs TLS or insecurePlaintext', () => {
  const host = '10.0.0.1'
  assert.match(problems({ public: { host }, insecure: true }), /without encryption: set public.tls/)
  assert.equal(problems({ public: { host }, insecurePlaintext: true }), '')
  assert.equal(problems({ public: { host, tls: { certFile: 'a', keyFile: 'b' } } }), '')
})

test('a TLS file without a certificate and its key is refused, not ignored', () => {
  assert.equal(
    problems({ public: { tls: { keyFile: 'b' } } }),
    'public.tls.keyFile also needs public.tls.certFile.',
  )
  assert.equal(
    problems({ internal: { tls: { caFile: 'c' } } }),
    'internal.tls.caFile also needs internal.tls.certFile and internal.tls.keyFile.',
  )
})

test('a second Kafka listener needs its own port, and beyond loopback a secret and a choice of TLS', () => {
  const second = (given: object) => problems({ kafka: { port: 9092, second: { port: 9094, ...given } } })
  const [host, tls] = ['10.0.0.1', { certFile: 'a', keyFile: 'b' }]
  assert.equal(second({ port: 9092 }), 'kafka.port and kafka.second.port are both 9092.')
  assert.match(problems({ kafka: { second: { port: 9094 } } }), /also needs kafka.port/)
  assert.match(second({ advertised: 'log' }), /kafka.second.advertised 'log' is not of the form/)
  assert.match(second({ tls: { keyFile: 'b' } }), /also needs kafka.second.tls.certFile/)
  assert.match(second({ advertised: '0.0.0.0:9094' }), /no client can connect/)
  assert.match(second({ host }), /without encryption/)
  assert.match(second({ plaintext: true, tls }), /both plaintext and tls/)
  assert.equal(second({ host, plaintext: true }) + second({ host, tls }), '')
  const flags = { brokerId: '1', 'kafka.second.host': host }
  assert.throws(
    () => loadConfig({ file: undefined, env: {}, flags }),
    /kafka.second.host .* set clusterSecretFile/,
  )
})

function network(flags: Record<string, string | boolean>, secret = 'ab'.repeat(32)): string {
  const { config } = loadConfig({
    file: undefined,
    env: { SYNOD_CLUSTER_SECRET: secret },
    flags: { brokerId: '1', ...flags },
  })
  const { connectsWith, accepts } = internalNetwork(config)
  return `${connectsWith}; accepts ${accepts.join(' ')}`
}
const REMOTE = { 'internal.host': '10.0.0.1' }

test('beyond loopback, brokers encrypt unless a setting about their own traffic says otherwise', () => {
  const [encrypted, plain] = ['secret; accepts secret', 'plaintext; accepts plaintext']
  assert.equal(network({}), plain)
  assert.equal(network({ 'internal.encryption': 'require' }), encrypted)
  assert.equal(network({ seeds: '2=10.0.0.2:9080' }), encrypted)
  assert.equal(
    network({ ...REMOTE, insecure: true, insecurePlaintext: true, insecureInternal: true }),
    encrypted,
  )
  assert.equal(network({ ...REMOTE, 'internal.encryption': 'off' }), plain)
  assert.equal(network({ ...REMOTE, insecureInternal: true }, ''), plain)
  assert.throws(
    () => network({ 'internal.encryption': 'allow' }, ''),
    /encrypts with the cluster secret: set/,
  )
})

test('each step towards encryption accepts what the steps next to it connect with', () => {
  const files = { ...REMOTE, 'internal.tls.certFile': 'a', 'internal.tls.keyFile': 'b' }
  const steps = (setting: string, flags: object) =>
    ['allow', 'prefer', 'require'].map((step) => network({ ...flags, [setting]: step }))
  const between = (from: string, to: string) => [
    `${from}; accepts ${from} ${to}`,
    `${to}; accepts ${from} ${to}`,
    `${to}; accepts ${to}`,
  ]
  assert.deepEqual(steps('internal.encryption', REMOTE), between('plaintext', 'secret'))
  assert.deepEqual(steps('internal.tls.mode', files), between('secret', 'certificates'))
  assert.deepEqual(
    steps('internal.tls.mode', { ...files, 'internal.encryption': 'off' }),
    between('plaintext', 'certificates'),
  )
})

test('the management port must be a port of its own', () => {
  assert.equal(problems({ management: { port: 9080 } }), 'internal.port and management.port are both 9080.')
})
