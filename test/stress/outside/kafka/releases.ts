// Old and new releases of Kafka's clients, several side by side on each cluster. The manual's table says which releases.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { installedFolder, installedProgram, OUTSIDE, type CheckOutcome } from '../prepare.ts'
import { CLIENTS, type Client } from './clients.ts'
import { SMALL_JVM } from './java.ts'
import type { Program } from './program.ts'
import { assertOnceInOrder, lineOf, numbered, Scene } from './scene.ts'

const MANUAL = join(OUTSIDE, '../../../docs/internals/kafka-tests.md')
/** Each release gets a record this often. */
const FEED_MS = 150
/** Two records of each key, so that every partition must work. */
const STEP_RECORDS = 50
/** More would starve the brokers on a machine with two cores. */
const RELEASES_PER_CLUSTER = 7

const install = (name: string, ...args: string[]): string =>
  installedFolder('kafka/releases', { name: `kafka-releases/${name}`, args })

/** The oldest of these packages have no wheels for a newer Python. */
function inOldPython(library: string, ...packages: string[]): Client {
  const python = installedProgram('python3.10')
  const folder = install(packages[0]!, 'python', python, ...packages)
  const program = join(OUTSIDE, 'kafka/python/client.py')
  return (...args) => ['env', `PYTHONPATH=${folder}`, python, program, library, ...args]
}

function inJava(release: string): Client {
  const folder = install(`java-${release}`, 'java', release)
  const classPath = [folder, join(folder, '*')].join(delimiter)
  return (...args) => ['java', ...SMALL_JVM, '-cp', classPath, 'Client', ...args]
}

/** Go builds one release of a module into a program. So one go.mod has the older releases, and another the newest. */
function inGo(library: string, release: string): Client {
  if (isPinned('go/go.mod', `/${library} v${release}\n`)) return CLIENTS[library]!
  assert.ok(isPinned('releases/go.mod', `/${library} v${release}\n`), `No go.mod has ${library} ${release}.`)
  const program = join(install('go', 'go'), 'client')
  return (...args) => [program, library, ...args]
}

const isPinned = (file: string, text: string): boolean =>
  readFileSync(join(OUTSIDE, 'kafka', file), 'utf8').includes(text)

function pinned(client: string, file: string, text: string): Client {
  assert.ok(isPinned(file, text), `${file} lacks ${text}.`)
  return CLIENTS[client]!
}

const AIOKAFKA_NEEDS = [
  'async-timeout==5.0.1',
  'packaging==26.4',
  'typing-extensions==4.16.0',
  'kafka-python==2.0.2',
]

interface Release {
  readonly name: string
  readonly client: Client
  /** The consumer starts again at its last commit when it loses its coordinator. */
  readonly mayRepeat: boolean
}

/** By the names in the manual's table. Each installs a release. */
const INSTALLERS: Readonly<Record<string, (release: string) => Client>> = {
  librdkafka: (release) => inOldPython('librdkafka', `confluent-kafka==${release}`),
  Java: inJava,
  sarama: (release) => inGo('sarama', release),
  'franz-go': (release) => inGo('franz-go', release),
  kafkajs: (release) => pinned('kafkajs', '../../../../package.json', `"kafkajs": "${release}"`),
  aiokafka: (release) =>
    isPinned('python/requirements.txt', `aiokafka==${release}\n`)
      ? CLIENTS['aiokafka']!
      : inOldPython('aiokafka', `aiokafka==${release}`, ...AIOKAFKA_NEEDS),
  'kafka-python': (release) => pinned('python', 'python/requirements.txt', `kafka-python==${release}\n`),
}

/** Installs the releases that the manual lists, or those whose names match the pattern in KAFKA_RELEASES. */
function listedReleases(): Release[] {
  const manual = readFileSync(MANUAL, 'utf8')
  const wanted = new RegExp(process.env['KAFKA_RELEASES'] ?? '')
  return Object.entries(INSTALLERS).flatMap(([library, installer]) => {
    const rows = [...manual.matchAll(new RegExp(`^\\| ${library} \\| ([\\d., ]+) \\|(.*)`, 'gm'))]
    assert.ok(rows.length > 0, `The manual lists no releases of ${library}.`)
    return rows.flatMap(([, releases, result]) =>
      releases!.split(', ').flatMap((release) => {
        const name = `${library}-${release}`
        return wanted.test(name)
          ? { name, client: installer(release), mayRepeat: result!.includes('repeat') }
          : []
      }),
    )
  })
}

interface Pair extends Release {
  readonly producer: Program
  readonly consumer: Program
}

export async function checkReleases(): Promise<CheckOutcome> {
  const releases = listedReleases()
  const clusterCount = Math.ceil(releases.length / RELEASES_PER_CLUSTER)
  const failures: string[] = []
  for (let cluster = 0; cluster < clusterCount; cluster++)
    // Take turns, so that the JVMs do not all share one cluster.
    await checkSideBySide(releases.filter((_, index) => index % clusterCount === cluster)).then(
      ({ sentence }) => console.log(sentence),
      (error: Error) => failures.push(error.message),
    )
  assert.ok(failures.length === 0, failures.join('\n'))
  const sentence = `${releases.length} releases moved every record in order, through a clean stop and kill -9 of a leader`
  return { kind: 'passed', sentence }
}

/** Each release writes and reads a topic of its own, of which every broker leads two partitions at first. */
function checkSideBySide(releases: readonly Release[]): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics(...releases.map(({ name }) => name))
    const pairs = releases.map((release): Pair => {
      const { name, client } = release
      const serve = (role: 'produce' | 'consume') =>
        scene.serve({ name: `${name}-${role}`, words: client(role, scene.bootstrap, name) })
      return { ...release, producer: serve('produce'), consumer: serve('consume') }
    })
    let fed = 0
    const feed = (): void => {
      for (const { producer } of pairs) producer.write(`${lineOf(numbered(fed, fed + 1)[0]!)}\n`)
      fed++
    }
    const arrive = (count: number, when: string) =>
      scene.until(() => {
        const lines = numbered(0, count).map(lineOf)
        const stalled = pairs.filter(({ consumer }) => {
          const arrived = new Set(consumer.lines)
          return !lines.every((line) => arrived.has(line))
        })
        assert.ok(
          stalled.length === 0,
          `${when}, these stall: ${stalled.map(({ name }) => name).join(', ')}.`,
        )
      })
    const goOn = (when: string) => arrive(fed + STEP_RECORDS, when)
    const feeder = setInterval(feed, FEED_MS)
    try {
      await goOn('At the start')
      await scene.without(3, () => goOn('After a clean stop'), 'SIGTERM')
      await goOn('After a restart')
      await scene.without(1, () => goOn('After kill -9'))
    } finally {
      clearInterval(feeder)
    }
    await Promise.all(pairs.map(({ producer }) => scene.dismiss(producer).finish()))
    await arrive(fed, 'At the end')
    for (const { name } of pairs)
      assert.equal((await scene.read(name)).length, fed, `${name} has stored another number of records.`)
    assert.deepEqual(
      pairs.flatMap((pair) => disorderOf(pair, fed)),
      [],
    )
    return `${fed} records each: ${pairs.map(({ name }) => name).join(', ')}`
  })
}

function disorderOf({ name, consumer, mayRepeat }: Pair, count: number): string[] {
  try {
    assertOnceInOrder(mayRepeat ? [...new Set(consumer.lines)] : consumer.lines, count)
    return []
  } catch (error) {
    return [`${name}: ${(error as Error).message}`]
  }
}
