import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { buildHelmChart } from '../../packaging/helm-chart.ts'
import { runProgram } from '../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { within } from '../support/eventually.ts'
import { tempDir } from '../support/temp-dir.ts'
import { assertCleanStop, assertClosedAndWorking, fetchCommand } from './closed-cluster.ts'
import { Containers, standInImage, USER_ID } from './containers.ts'
import { PATIENCE_MS } from './processes.ts'
import { check, pythonTool } from './tools.ts'

/** The parts of the rendered objects that running the pods needs. */
interface Resource {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data: Readonly<Record<string, string>>
  readonly spec: { readonly serviceName: string; readonly template: { readonly spec: Pod } }
}
interface Pod {
  readonly containers: readonly {
    readonly args: readonly string[]
    readonly env: readonly { readonly name: string; readonly value?: string }[]
    readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
    readonly readinessProbe: { readonly httpGet: { readonly path: string; readonly port: string } }
    readonly volumeMounts: readonly {
      readonly name: string
      readonly mountPath: string
      readonly readOnly?: boolean
    }[]
  }[]
  readonly volumes: readonly {
    readonly projected: {
      readonly defaultMode: number
      readonly sources: readonly Record<string, { name: string; items: { key: string; path: string }[] }>[]
    }
  }[]
}

const IMAGE = ['--set', 'image.repository=registry.example.org/synod']
/** Takes the other branch of each condition in the templates. */
const OTHER_VALUES = [
  'replicas=5,oneBrokerPerNode=false,storage.className=fast,image.pullSecrets[0].name=registry,podAnnotations.team=a',
  'clusterSecret.existingSecret=mine,tls.existingSecret=issued,service.type=LoadBalancer,settings.logLevel=warn',
].flatMap((values) => ['--set', values])

const helm = (...args: string[]): string => runProgram(installedProgram('helm'), args)
const render = (t: TestContext, ...values: string[]): string =>
  helm('template', 'log', buildHelmChart(tempDir(t)), '--namespace', 'shop', ...values)

check('Helm accepts the packaged chart, and rejects a missing image and misspelled values', (t) => {
  helm('lint', '--strict', buildHelmChart(tempDir(t)), ...IMAGE)
  assert.throws(() => render(t), /Set image\.repository/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'tls.existingSecrets=issued'), /existingSecrets/)
})

check('the rendered objects match the schemas of Kubernetes', (t) => {
  const file = join(tempDir(t), 'objects.yaml')
  const validate = (text: string) => {
    writeFileSync(file, text)
    const args = ['--strict', '--quiet', '--kubernetes-version', '1.31', file]
    const { status, stdout } = spawnSync(pythonTool('kubernetes-validate'), args, { encoding: 'utf8' })
    return { status, stdout }
  }
  const objects = `${render(t, ...IMAGE)}\n${render(t, ...IMAGE, ...OTHER_VALUES)}\n`
  assert.deepEqual(validate(objects), { status: 0, stdout: '' })
  assert.notEqual(validate(objects.replace('podManagementPolicy', 'podPolicy')).status, 0)
})

check(
  "the chart's pods form a closed cluster, and the command in its notes prints the first key",
  async (t) => {
    const resources = parseAllDocuments(render(t, ...IMAGE)).map((document) => document.toJS() as Resource)
    const { metadata, spec } = resources.find(({ kind }) => kind === 'StatefulSet')!
    const { args, env, ports, readinessProbe, volumeMounts } = spec.template.spec.containers[0]!
    const ids = ['1', '2', '3']
    const nameOf = (id: string): string => `${metadata.name}-${id}.${spec.serviceName}.shop.svc`
    const hosts = new Map(ids.map((id) => [id, [nameOf(id), ...(id === '2' ? ['log.shop.svc'] : [])]]))
    const containers = await Containers.open(t, standInImage(t), hosts)

    const projected = projectedVolume(t, spec.template.spec, resources)
    const claims = new Map(ids.map((id) => [id, groupFolder(t)]))
    const run = (id: string, command: readonly string[], more: Record<string, string> = {}) => {
      // The variable without a value is the pod's ordinal.
      const variables = env.map(
        ({ name, value = id }) => [name, value.replace('$(SYNOD_BROKER_ID)', id)] as const,
      )
      const mounts = volumeMounts.map(({ name, mountPath, readOnly }) => {
        return {
          source: name === 'data' ? claims.get(id)! : projected,
          target: mountPath,
          isReadOnly: readOnly === true,
        }
      })
      return containers.start({
        host: id,
        command,
        env: { ...Object.fromEntries(variables), ...more },
        mounts,
      })
    }

    const pods = ids.map((id) => run(id, ['synod', ...args]))
    const { path, port } = readinessProbe.httpGet
    const probed = ports.find(({ name }) => name === port)?.containerPort
    for (const [index, id] of ids.entries()) {
      await within(PATIENCE_MS, async () => {
        const probe = run('1', fetchCommand(`http://${nameOf(id)}:${probed}${path}`))
        await probe.ended
        assert.match(probe.out(), /^200 /, pods[index]!.err())
      })
    }

    const notes = readFileSync('packaging/helm/synod/templates/NOTES.txt', 'utf8')
    const firstKey = /-- (synod key create .*) >/.exec(notes)![1]!.split(' ')
    const client = (command: readonly string[]) =>
      run('1', command, { NODE_EXTRA_CA_CERTS: '/etc/synod/ca.crt' })
    await assertClosedAndWorking(client, ['https://log.shop.svc:8080', `https://${nameOf('3')}:8080`], () =>
      run('1', firstKey),
    )
    await assertCleanStop(pods)
  },
)

/** As with `fsGroup`, root owns the volume and the pod's user is in its group. */
function groupFolder(t: TestContext): string {
  const folder = tempDir(t)
  chownSync(folder, 0, USER_ID)
  chmodSync(folder, 0o2770)
  return folder
}

function projectedVolume(t: TestContext, pod: Pod, resources: readonly Resource[]): string {
  const folder = groupFolder(t)
  const { defaultMode, sources } = pod.volumes[0]!.projected
  for (const [type, { name, items }] of sources.flatMap((source) => Object.entries(source))) {
    const { data } = resources.find(
      ({ kind, metadata }) => kind.toLowerCase() === type.toLowerCase() && metadata.name === name,
    )!
    for (const { key, path } of items)
      writeFileSync(join(folder, path), data[key]!, {
        encoding: type === 'secret' ? 'base64' : 'utf8',
        mode: defaultMode,
      })
  }
  return folder
}
