import assert from 'node:assert/strict'
import { chownSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertCleanStop, assertClosedAndWorking } from './closed-cluster.ts'
import { Containers, USER_ID, type Image } from './containers.ts'
import { outputOf, PATIENCE_MS, type Started } from './processes.ts'

/** A service as `docker compose config` prints it. */
interface Service {
  readonly entrypoint: readonly string[] | null
  readonly command: readonly string[] | null
  readonly environment?: Readonly<Record<string, string>>
  readonly volumes: readonly {
    readonly source: string
    readonly target: string
    readonly read_only?: boolean
  }[]
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>
  readonly healthcheck?: { readonly test: readonly string[] }
  readonly network_mode?: string
}

/** Does what `docker compose run first-key` does, and then uses the cluster. */
export async function checkComposeProject(t: TestContext, image: Image): Promise<void> {
  const config = runProgram(installedProgram('docker-compose'), [
    '--profile',
    '*',
    'config',
    '--format',
    'json',
  ])
  const { services, volumes } = JSON.parse(config) as { services: Record<string, Service>; volumes: object }
  const folders = new Map(Object.keys(volumes).map((name) => [name, tempDir(t)]))
  const containers = await Containers.open(
    t,
    image,
    new Map(Object.keys(services).map((name) => [name, [name]])),
  )
  for (const folder of folders.values()) chownSync(folder, USER_ID, USER_ID)

  const run = (name: string, command: readonly string[], env: Record<string, string> = {}): Started => {
    const service = services[name]!
    const mounts = service.volumes.map(({ source, target, read_only }) => {
      return { source: folders.get(source)!, target, isReadOnly: read_only === true }
    })
    const host = service.network_mode?.replace('service:', '') ?? name
    return containers.start({ host, command, env: { ...service.environment, ...env }, mounts })
  }
  const started = new Map<string, Promise<Started>>()
  const up = (name: string): Promise<Started> => {
    const { depends_on: needs = {}, entrypoint, command } = services[name]!
    if (!started.has(name)) {
      const waits = Object.entries(needs).map(([other, { condition }]) => until(other, condition))
      const words = [...(entrypoint ?? image.entrypoint), ...(command ?? image.command)]
      started.set(
        name,
        Promise.all(waits).then(() => run(name, words)),
      )
    }
    return started.get(name)!
  }
  const until = async (name: string, condition: string): Promise<void> => {
    const container = await up(name)
    if (condition === 'service_completed_successfully') await outputOf(container)
    if (condition !== 'service_healthy') return
    const probe = services[name]!.healthcheck!.test.slice(1)
    await within(PATIENCE_MS, async () => assert.equal(await run(name, probe).ended, 0, container.err()))
  }

  const brokers = ['broker-1', 'broker-2', 'broker-3']
  await Promise.all(brokers.map((name) => until(name, 'service_healthy')))
  const client = (command: readonly string[]) =>
    run('first-key', command, { NODE_EXTRA_CA_CERTS: '/etc/synod/ca.pem' })
  await assertClosedAndWorking(
    client,
    ['https://localhost:8080', 'https://broker-3:8080'],
    () => up('first-key'),
    { archive: true },
  )

  // A later `up` must keep the secret and the CA.
  const secrets = (): Promise<string> => outputOf(client(['cat', '/etc/synod/secret', '/etc/synod/ca.pem']))
  const before = await secrets()
  started.delete('setup')
  await until('setup', 'service_completed_successfully')
  assert.equal(await secrets(), before)

  await assertCleanStop(await Promise.all(brokers.map(up)))
}
