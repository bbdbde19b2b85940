import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loadConfig, type BrokerConfig } from '../../../src/broker/config/config.ts'
import { planProcesses, processConfig } from '../../../src/broker/config/processes.ts'
import { tempDir } from '../../support/temp-dir.ts'

function machine(flags: Record<string, string>): BrokerConfig {
  const all = { brokerId: '3', dataFolder: '/nowhere', processes: 'auto', ...flags }
  return loadConfig({ file: undefined, env: {}, flags: all, memoryLimitBytes: Infinity }).config
}

test('auto follows the cores, as far as the memory allows', () => {
  const count = (cores: number, memory = '64GiB') => planProcesses(machine({ memory }), cores).count
  assert.deepEqual(
    [1, 2, 3, 8, 128].map((cores) => count(cores)),
    [1, 1, 2, 5, 16],
  )
  assert.equal(count(8, '128MiB'), 1)
  assert.deepEqual(planProcesses(machine({}), 12), {
    count: 4,
    note: 'The cores suit 8 processes, but memory 1024MiB only 4. To use all cores, set memory to at least 2048MiB.',
  })
})

test('no store is left without its process', (t) => {
  const dataFolder = tempDir(t)
  mkdirSync(join(dataFolder, 'broker-2003', 'journal'), { recursive: true })
  assert.equal(planProcesses(machine({ dataFolder }), 1).count, 3)
  assert.equal(planProcesses(machine({ dataFolder, processes: '3' })).count, 3)
  for (const processes of ['1', '2'])
    assert.throws(
      () => planProcesses(machine({ dataFolder, processes })),
      /broker-2003 would be left without a broker/,
    )
})

test('settings that cannot be divided are rejected', () => {
  for (const [flags, message] of [
    [{ processes: 'all' }, /processes is "all" but must be auto, or 1 to 16\./],
    [{ processes: '17' }, /processes is 17 but must be (at most|auto, or 1 to) 16\./],
    [{ brokerId: '1000' }, /brokerId must be below 1000/],
    [{ memory: '256MiB' }, /need at least 512MiB/],
    [{ 'internal.port': '0' }, /from internal.port upwards, so it cannot be 0/],
    [
      { 'management.port': '8084' },
      /public.port \(8080 to 8084\) and management.port \(8084 to 8087\) overlap/,
    ],
  ] as const)
    assert.throws(() => planProcesses(machine({ processes: '4', ...flags })), message)
})

test('a process gets its own id, folder, ports and share of memory, and the failure domain of its machine', () => {
  const config = processConfig(
    machine({ 'management.port': '7000', seeds: '1=a:9080,3=localhost:9080' }),
    2,
    4,
  )
  assert.deepEqual(
    [config.brokerId, config.dataFolder, config.failureDomain, config.memory.budgetBytes],
    [2003, join('/nowhere', 'broker-2003'), 'broker-3', 256 * 2 ** 20],
  )
  assert.deepEqual([config.public.port, config.internal.port, config.management.port], [8083, 9082, 7002])
  assert.deepEqual(config.seeds.at(-1), { id: 2003, host: 'localhost', port: 9082 })
})

test('each process has its own ports of both Kafka listeners', () => {
  const flags = { 'kafka.port': '9192', 'kafka.second.port': '9194', 'kafka.second.advertised': 'log:19094' }
  const { kafka } = processConfig(machine(flags), 1, 2)
  assert.deepEqual([kafka.port, kafka.second.port, kafka.second.advertised], [9193, 9195, 'log:19095'])
  assert.throws(() => planProcesses(machine({ ...flags, processes: '3' })), /kafka.second.port .* overlap/)
})

test('the public URL names the port of the process, unless it leads through a proxy', () => {
  const urlOf = (publicUrl: string) => processConfig(machine({ publicUrl }), 1, 2).publicUrl
  assert.equal(urlOf('https://log.example.org:8080'), 'https://log.example.org:8082')
  assert.equal(urlOf('https://example.org/log'), 'https://example.org/log')
})
