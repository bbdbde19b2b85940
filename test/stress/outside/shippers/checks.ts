import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { snippetsOf } from '../../../docs/snippets.ts'
import { call } from '../../../system/api.ts'
import { PARTITIONS, Scene } from '../kafka/scene.ts'
import { installedFolder, installedProgram, OUTSIDE, type CheckOutcome } from '../prepare.ts'

type Protocol = 'http' | 'kafka'

/** The command up to the path of the configuration. Undefined if only a person can install the program. */
type Words = readonly string[] | undefined

const ifInstalled = (name: string) =>
  spawnSync(name, ['--version']).status === 0 ? [name, '--config'] : undefined

/** The names are those of the configurations in docs/guides/log-shippers.md. */
const SHIPPERS: Readonly<Record<string, () => Words>> = {
  otelcol: () => [join(installedFolder('shippers/collector'), 'otelcol'), '--config'],
  'syslog-ng': () => [
    installedProgram('syslog-ng'),
    ...'--foreground --stderr --no-caps --persist-file=persist --pidfile=pid --control=control --cfgfile'.split(
      ' ',
    ),
  ],
  vector: () => ifInstalled('vector'),
  'fluent-bit': () => ifInstalled('fluent-bit'),
}

export const SHIPPER_CHECKS = Object.fromEntries(
  Object.keys(SHIPPERS).flatMap((name) =>
    (['http', 'kafka'] as const).map((protocol) => [
      `shipper-${name}-${protocol}`,
      () => checkShipper(name, protocol),
    ]),
  ),
)

const FEED = { lineCount: 10, everyMs: 20 }
/** The progress that is awaited before each kill, and during each absence. */
const STEP_LINES = 1_000

/** The shipper follows a growing file while each broker is killed in turn. */
async function checkShipper(name: string, protocol: Protocol): Promise<CheckOutcome> {
  const words = SHIPPERS[name]!()
  if (words === undefined) return { kind: 'skipped', sentence: `It needs ${name} on the PATH.` }
  return Scene.run(async (scene) => {
    await scene.createTopics('logs')
    const [logFile, arrivals] = [join(scene.folder, 'app.log'), new Arrivals(scene)]
    let written = 0
    const feed = () =>
      appendFileSync(
        logFile,
        Array.from({ length: FEED.lineCount }, () => `${logLine(written++)}\n`).join(''),
      )
    feed()
    scene.serve({ name, words: [...words, writeConfiguration(scene, `${name}-${protocol}`, logFile)] })
    const feeder = setInterval(feed, FEED.everyMs)
    const grows = async (count: () => number | Promise<number>) =>
      scene.reaches(count, (await count()) + STEP_LINES)
    try {
      for (const id of scene.cluster.ids) {
        await grows(() => arrivals.count())
        // Over HTTP, the shipper knows only the first broker, so it has to keep its lines meanwhile.
        await scene.without(id, () =>
          grows(protocol === 'http' && id === 1 ? () => written : () => arrivals.count()),
        )
      }
    } finally {
      clearInterval(feeder)
    }
    await scene.reaches(() => arrivals.count(), written)
    return `All ${written} lines arrived while each broker was killed once; ${arrivals.repeatedCount} were repeated.`
  })
}

const logLine = (number: number): string => `GET /café/line-${number}-end 200`

/** The manual's configuration, with this cluster's addresses. Returns its path. */
function writeConfiguration({ cluster, folder }: Scene, stem: string, logFile: string): string {
  const page = readFileSync(join(OUTSIDE, '../../../docs/guides/log-shippers.md'), 'utf8')
  const snippet = snippetsOf(page, ['yaml', 'conf']).find(({ code }) => code.startsWith(`# ${stem}.`))
  assert.ok(snippet !== undefined, `docs/guides/log-shippers.md has no configuration ${stem}.`)
  const file = join(folder, `${stem}.${snippet.language}`)
  const text = snippet.code
    .replace('/var/log/app.log', logFile)
    .replace('localhost:9092', cluster.kafkaAddresses[0]!)
    .replace('8080', new URL(cluster.urlOf(1)).port)
    .replace('localhost', '127.0.0.1')
    // The Collector's own metrics would take a fixed port.
    .replace('service:\n', '$&  telemetry: { metrics: { level: none } }\n')
  writeFileSync(file, text)
  return file
}

/** The lines that the topic has, whatever a shipper has wrapped them in. */
class Arrivals {
  repeatedCount = 0
  readonly #scene: Scene
  readonly #numbers = new Set<number>()
  readonly #offsets = Array<number>(PARTITIONS).fill(0)

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Of different lines. A partition that cannot be read now counts later. */
  async count(): Promise<number> {
    for (const [partition, from] of this.#offsets.entries()) {
      const path = `/v1/topics/logs/partitions/${partition}/records?from=${from}&limit=1000`
      const { status, body } = await call(this.#scene.url, path)
      if (status !== 200) continue
      this.#offsets[partition] = Number(body['nextOffset'])
      for (const [, number] of JSON.stringify(body['records']).matchAll(
        /GET \/caf(?:é|\\u00e9)\/line-(\d+)-end 200/g,
      ))
        if (this.#numbers.has(Number(number))) this.repeatedCount++
        else this.#numbers.add(Number(number))
    }
    return this.#numbers.size
  }
}
