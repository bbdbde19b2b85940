import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { loadConfig, type ConfigInput, type LoadedConfig } from '../../../src/broker/config/config.ts'
import { SynodError } from '../../../src/base/errors.ts'
import { tempDir } from '../../support/temp-dir.ts'

const SECRET = 'ab'.repeat(32)

function load(input: Partial<ConfigInput>): LoadedConfig {
  return loadConfig({
    file: undefined,
    env: {},
    flags: { brokerId: '1' },
    memoryLimitBytes: Infinity,
    ...input,
  })
}

/** The sentences with which loading fails. */
function problems(input: Partial<ConfigInput>): string[] {
  try {
    load(input)
  } catch (error) {
    assert.ok(error instanceof SynodError)
    assert.equal(error.code, 'invalid-config')
    return error.message.split('\n')
  }
  assert.fail('Loading succeeded.')
}

describe('precedence', () => {
  test('takes flags before the environment, the environment before the file, the file before defaults', (t) => {
    const file = join(tempDir(t), 'broker.yaml')
    writeFileSync(
      file,
      'brokerId: 2\npublic:\n  port: 1\n  host: localhost\nheartbeatMs: 50\nlogLevel: warn\n',
    )
    const { config, sources } = load({
      file,
      env: { SYNOD_PUBLIC_PORT: '2', SYNOD_LOG_LEVEL: 'error', PATH: '/bin' },
      flags: { 'public.port': '3', insecure: undefined },
    })
    assert.equal(config.brokerId, 2)
    assert.deepEqual(config.public, { host: 'localhost', port: 3, tls: {} })
    assert.equal(config.logLevel, 'error')
    assert.equal(config.heartbeatMs, 50)
    assert.equal(config.suspectMs, 1_000)
    assert.equal(sources.get('public.port'), 'flag')
    assert.equal(sources.get('logLevel'), 'environment')
    assert.equal(sources.get('public.host'), 'file')
    assert.equal(sources.get('suspectMs'), 'default')
  })

  test('reads JSON as well as YAML', (t) => {
    const file = join(tempDir(t), 'broker.json')
    writeFileSync(file, '{"brokerId": 7, "memory": "2GiB", "seeds": ["7=127.0.0.1:9080"]}')
    const { config } = load({ file, flags: {} })
    assert.equal(config.brokerId, 7)
    assert.equal(config.memory.batchCacheBytes, 64 * 1024 * 1024)
    assert.deepEqual(config.seeds, [{ id: 7, host: '127.0.0.1', port: 9080 }])
  })

  test('reads booleans, numbers and lists from texts', () => {
    const { config } = load({
      env: { SYNOD_AUTO_CREATE_TOPICS: 'on', SYNOD_SEEDS: '1=127.0.0.1:1, 2=[::1]:2' },
      flags: { brokerId: '1', insecure: true, produceTimeoutMs: '700' },
    })
    assert.equal(config.autoCreateTopics, true)
    assert.equal(config.insecure, true)
    assert.equal(config.produceTimeoutMs, 700)
    assert.deepEqual(
      config.seeds.map((seed) => seed.host),
      ['127.0.0.1', '::1'],
    )
  })

  test('binds to loopback by default', () => {
    const { config } = load({})
    assert.equal(config.public.host, '127.0.0.1')
    assert.equal(config.internal.host, '127.0.0.1')
    assert.deepEqual(config.clusterSecrets, [])
    assert.equal(config.failureDomain, 'broker-1')
  })

  test('treats an empty variable as unset', () => {
    assert.equal(load({ env: { SYNOD_PUBLIC_URL: '' } }).config.publicUrl, undefined)
  })
})

describe('unknown names', () => {
  test('rejects an unknown setting in the file and suggests a similar one', (t) => {
    const file = join(tempDir(t), 'broker.yaml')
    writeFileSync(file, 'brokerId: 1\nheartbeatMS: 50\npublic:\n  prot: 1\n')
    assert.deepEqual(problems({ file }), [
      'The setting public.prot is not known (did you mean port?).',
      'The setting heartbeatMS is not known (did you mean heartbeatMs?).',
    ])
  })

  test('warns of a SYNOD_ variable that resembles a setting', () => {
    const env = { SYNOD_CLUSTERID: 'x', SYNOD_SEED: 'x', SYNOD_DATA_DIR: '/data' }
    assert.deepEqual(load({ env }).warnings, [
      'The environment variable SYNOD_CLUSTERID is not a setting, so it is ignored (did you mean SYNOD_CLUSTER_ID?).',
      'The environment variable SYNOD_SEED is not a setting, so it is ignored (did you mean SYNOD_SEEDS?).',
      'The environment variable SYNOD_DATA_DIR is not a setting, so it is ignored (did you mean SYNOD_DATA_FOLDER?).',
    ])
  })

  test('ignores the variables of applications, of commands and of Kubernetes services', () => {
    const names =
      'URL KEY KEY_FILE CA_FILE TOPIC GROUP TOKEN HOST PARTITION RECORD_KEY SERVICE_HOST PUBLIC_SERVICE_PORT'
    const links = 'PORT PORT_8080_TCP PUBLIC_PORT INTERNAL_PORT MANAGEMENT_PORT'
    const env = Object.fromEntries([
      ...names.split(' ').map((name) => [`SYNOD_${name}`, 'x'] as const),
      ...links.split(' ').map((name) => [`SYNOD_${name}`, 'tcp://10.0.0.1:8080'] as const),
    ])
    assert.deepEqual(load({ env }), load({}))
  })

  test('does not take a name of the object prototype for a setting', (t) => {
    const file = join(tempDir(t), 'broker.yaml')
    writeFileSync(file, 'brokerId: 1\nconstructor: 5\n')
    assert.deepEqual(problems({ file }), ['The setting constructor is not known.'])
  })
})

describe('memory', () => {
  test('is a size, and gives each cache, queue and buffer its share', () => {
    const shares = load({ flags: { brokerId: '1', memory: '256MiB' } }).config.memory
    assert.equal(shares.batchCacheBytes, 16 * 2 ** 20)
    assert.equal(shares.bodyBytesMax, 16 * 2 ** 20)
    assert.equal(load({}).config.memory.batchCacheBytes, 32 * 2 ** 20)
  })

  test("stays within 80 % of a container's limit", () => {
    const within = (limitMib: number, memory?: string) => {
      const { config, settings, warnings } = load({
        flags: { brokerId: '1', memory },
        memoryLimitBytes: limitMib * 2 ** 20,
      })
      assert.deepEqual(
        config.memory,
        load({ flags: { brokerId: '1', memory: settings.memory } }).config.memory,
      )
      return [settings.memory, ...warnings]
    }
    assert.deepEqual(within(512), ['409MiB'])
    assert.deepEqual(within(160), ['128MiB'])
    assert.deepEqual(within(8192), ['1GiB'])
    assert.deepEqual(within(2560, '2GiB'), ['2GiB'])
    assert.deepEqual(within(512, '2GiB'), [
      '409MiB',
      "memory 2GiB does not fit the container's limit of 512MiB, so the broker uses 409MiB. Lower the setting or raise the limit.",
    ])
    assert.match(within(Infinity, '999999GiB')[1]!, /is more than the \d+MiB of this machine/)
    assert.throws(() => within(159), /limit of 159MiB is too low: a broker needs at least 160MiB/)
  })

  test('rejects an invalid or too small size', () => {
    for (const memory of ['', '512mb', '-1MiB', '0.5GiB', 'MiB'])
      assert.match(
        problems({ flags: { brokerId: '1', memory } })[0] ?? '',
        /is not a size such as 512MiB or 2GiB/,
      )
    assert.deepEqual(problems({ flags: { brokerId: '1', memory: '127MiB' } }), [
      'memory 127MiB is below the minimum of 128MiB.',
    ])
  })
})

describe('values', () => {
  test('names the setting, the value and what it must be', () => {
    assert.deepEqual(problems({ flags: {} }), ['The setting brokerId is missing.'])
    assert.deepEqual(problems({ flags: { brokerId: '70000' } }), [
      'The setting brokerId is 70000 but must be at most 65535.',
    ])
    assert.deepEqual(problems({ flags: { brokerId: 'one' } }), [
      'The setting brokerId is "one" but must be of type number.',
    ])
    assert.deepEqual(problems({ env: { SYNOD_LOG_LEVEL: 'loud' } }), [
      'The setting logLevel is "loud" but must be one of debug, info, warn, error.',
    ])
    assert.deepEqual(problems({ env: { SYNOD_PUBLIC_URL: 'ftp://x' } }), [
      'The setting publicUrl is "ftp://x" but must be a valid url.',
    ])
  })

  test('reports every problem at once', () => {
    assert.equal(problems({ flags: { brokerId: '0', heartbeatMs: '1' } }).length, 2)
  })

  test('reports only the type error for a string in place of a list', (t) => {
    const file = join(tempDir(t), 'broker.yaml')
    writeFileSync(file, 'brokerId: 1\nseeds: 1=127.0.0.1:9080\n')
    assert.deepEqual(problems({ file }), [
      'The setting seeds is "1=127.0.0.1:9080" but must be of type array.',
    ])
  })

  test('takes at most seven seeds', () => {
    const seeds = Array.from({ length: 8 }, (_, index) => `${index + 1}=127.0.0.1:${9_000 + index}`)
    assert.equal(load({ env: { SYNOD_SEEDS: seeds.slice(0, 7).join(',') } }).config.seeds.length, 7)
    assert.match(problems({ env: { SYNOD_SEEDS: seeds.join(',') } })[0] ?? '', /must be a list of at most 7/)
  })

  test('rejects a file that is missing or not an object', (t) => {
    const file = join(tempDir(t), 'broker.yaml')
    assert.match(problems({ file })[0] ?? '', /^The configuration file .* cannot be read: ENOENT/)
    writeFileSync(file, '- 1\n')
    assert.match(problems({ file })[0] ?? '', /is not an object of settings/)
    writeFileSync(file, 'a: [\n')
    assert.match(problems({ file })[0] ?? '', /cannot be read/)
  })
})

describe('settings that must fit together', () => {
  test('makes the archive target absolute, and refuses a malformed one or one inside the data folder', () => {
    const given = (target: string) => ({
      flags: { brokerId: '1', dataFolder: 'data', 'archive.target': target },
    })
    assert.equal(load(given('data-archive/')).config.archive.target, join(process.cwd(), 'data-archive'))
    assert.equal(load(given('s3://bucket/a')).config.archive.target, 's3://bucket/a')
    for (const target of ['s3://', 's3:/bucket', 'gs://bucket'])
      assert.match(problems(given(target)).join(), /^archive.target is not valid.*s3:\/\/bucket\/prefix/)
    for (const target of ['data', './data/archive'])
      assert.match(problems(given(target)).join(), /is inside dataFolder/)
  })

  test('refuses a public address off this machine without a secret for the first key', () => {
    const flags = { brokerId: '1', 'public.host': '10.0.0.1', insecurePlaintext: true }
    assert.match(
      problems({ flags })[0] ?? '',
      /^public.host 10.0.0.1 is open to other machines.* set clusterSecretFile/,
    )
    assert.equal(load({ flags: { ...flags, insecure: true } }).config.public.host, '10.0.0.1')
  })

  test('refuses an internal address off this machine without a secret', () => {
    const flags = { brokerId: '1', 'internal.host': '10.0.0.1' }
    assert.match(problems({ flags })[0] ?? '', /set clusterSecretFile/)
    assert.deepEqual(load({ flags: { ...flags, insecureInternal: true } }).config.clusterSecrets, [])
    assert.equal(load({ flags, env: { SYNOD_CLUSTER_SECRET: SECRET } }).config.clusterSecrets[0]?.length, 32)
  })

  test('refuses an address that others cannot use', () => {
    const env = { SYNOD_CLUSTER_SECRET: SECRET }
    assert.match(
      problems({ env, flags: { brokerId: '1', 'internal.host': '0.0.0.0' } })[0] ?? '',
      /peers cannot know the address/,
    )
    assert.match(
      problems({ flags: { brokerId: '1', 'public.host': '0.0.0.0', insecure: true } })[0] ?? '',
      /clients cannot know the address: set publicUrl/,
    )
    assert.match(
      problems({ env: { SYNOD_SEEDS: '1=10.0.0.1:9080' } })[0] ?? '',
      /cannot be reached from other machines/,
    )
  })

  test('refuses seeds that share an id or an address, or have another form', () => {
    assert.deepEqual(problems({ env: { SYNOD_SEEDS: '1=127.0.0.1:1,1=127.0.0.1:2,3=127.0.0.1:1,x' } }), [
      "The seed 'x' is not of the form id=host:port, for example 1=10.0.0.1:9080.",
      'Two seeds have the id 1.',
      'Two seeds have the address 127.0.0.1:1.',
    ])
  })

  test('rejects equal ports and a suspectMs that is too short', () => {
    const flags = { brokerId: '1', 'public.port': '9000', 'internal.port': '9000', suspectMs: '200' }
    assert.deepEqual(problems({ flags }), [
      'public.port and internal.port are both 9000.',
      'suspectMs 200 must be at least three times heartbeatMs 100.',
    ])
  })
})

describe('the cluster secret', () => {
  test('comes from a file that only its owner can read', (t) => {
    const file = join(tempDir(t), 'secret')
    writeFileSync(file, `${SECRET}\n`, { mode: 0o600 })
    const env = { SYNOD_CLUSTER_SECRET_FILE: file }
    assert.deepEqual(load({ env }).config.clusterSecrets, [Buffer.from(SECRET, 'hex')])
    chmodSync(file, 0o644)
    assert.deepEqual(problems({ env }), [`${file} can be read by others: run chmod 600 ${file}.`])
  })

  test("may be readable by the file's group only if root owns it", (t) => {
    const file = join(tempDir(t), 'secret')
    const env = { SYNOD_CLUSTER_SECRET_FILE: file }
    writeFileSync(file, SECRET)
    chmodSync(file, 0o640)
    if (process.getuid?.() === 0) {
      assert.equal(load({ env }).config.clusterSecrets.length, 1)
      chownSync(file, 10_001, 10_001)
    }
    assert.match(problems({ env })[0] ?? '', /can be read by others/)
  })

  test('may be up to three, one on each line', (t) => {
    const file = join(tempDir(t), 'secret')
    const env = { SYNOD_CLUSTER_SECRET_FILE: file }
    const lines = ['01', '02', '03', '04'].map((byte) => byte.repeat(32))
    writeFileSync(file, lines.slice(0, 3).join('\r\n'), { mode: 0o600 })
    assert.deepEqual(
      load({ env }).config.clusterSecrets.map((secret) => secret[0]),
      [1, 2, 3],
    )
    writeFileSync(file, lines.join('\n'))
    assert.match(problems({ env })[0] ?? '', /4 cluster secrets, but at most 3/)
    writeFileSync(file, '')
    assert.match(problems({ env })[0] ?? '', /at least 64 hex digits/)
  })

  test('rejects a pipe without waiting for its writer', (t) => {
    const pipe = join(tempDir(t), 'pipe')
    execFileSync('mkfifo', [pipe])
    assert.match(String(problems({ env: { SYNOD_CLUSTER_SECRET_FILE: pipe } })), /is a pipe/)
  })

  test('rejects a folder without suggesting chmod', (t) => {
    const folder = tempDir(t)
    chmodSync(folder, 0o755)
    const [problem = '', ...more] = problems({ env: { SYNOD_CLUSTER_SECRET_FILE: folder } })
    assert.match(problem, /^The cluster secret .* cannot be read: EISDIR/)
    assert.deepEqual(more, [])
  })

  test('is refused as a flag, when given twice, and when too short, and is never shown', () => {
    assert.match(
      problems({ flags: { brokerId: '1', clusterSecret: SECRET } })[0] ?? '',
      /visible to every user/,
    )
    const short = problems({ env: { SYNOD_CLUSTER_SECRET: 'abcd12' } })
    assert.deepEqual(short, [
      'The cluster secret must be at least 64 hex digits: openssl rand -hex 32 generates one.',
    ])
    const both = problems({ env: { SYNOD_CLUSTER_SECRET: SECRET, SYNOD_CLUSTER_SECRET_FILE: '/nowhere' } })
    assert.equal(both[0], 'Set clusterSecret or clusterSecretFile, not both.')
    assert.ok(!both.join('').includes(SECRET))
  })
})
