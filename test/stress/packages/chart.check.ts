import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { buildHelmChart } from '../../../packaging/helm-chart.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { budgetWithin } from '../../../src/broker/config/memory.ts'
import { installedProgram } from '../outside/prepare.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { assertCleanStop, assertClosedAndWorking, fetchCommand } from './closed-cluster.ts'
import { Containers, mainPidOf } from './containers.ts'
import { variablesOf, volumeFolder, type Data, type PodSpec } from './pod.ts'
import { outputOf, PATIENCE_MS, printed } from './processes.ts'
import { check, pythonTool } from './tools.ts'

/** The parts of the rendered objects that the checks need. */
interface Resource extends Data {
  readonly spec: {
    readonly serviceName: string
    readonly jobTemplate: Pick<Resource, 'spec'>
    readonly selector: { readonly matchLabels: object }
    readonly template: { readonly metadata: { readonly labels: object }; readonly spec: PodSpec }
  }
}

const IMAGE = ['--set', 'image.repository=registry.example.org/synod']
const DIGEST = `sha256:${'0'.repeat(64)}`
/** The values that charts usually pass to their pods unchanged. */
const POD_VALUES = {
  affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] }, nodeAffinity: {} },
  topologySpreadConstraints: [
    { topologyKey: 'rack', maxSkew: 2, whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} },
  ],
  nodeSelector: { disk: 'fast' },
  tolerations: [{ key: 'dedicated', operator: 'Exists' }],
  imagePullSecrets: [{ name: 'registry' }],
  priorityClassName: 'high',
  serviceAccountName: 'existing',
}
/** Takes the other branch of each condition in the templates. */
const OTHER_VALUES = [
  '--set-json',
  JSON.stringify(POD_VALUES),
  ...[
    `replicas=5,oneBrokerPerNode=false,storage.className=fast,podAnnotations.team=a,podLabels.team=b,image.digest=${DIGEST}`,
    'clusterSecret.existingSecret=mine,tls.existingSecret=issued,service.type=LoadBalancer,settings.logLevel=warn',
    'backup.target=s3://bucket/log,backup.existingSecret=aws,backup.keep=7',
    'archive.target=s3://bucket/old,archive.existingSecret=keys,archive.region=eu-west-1,archive.endpoint=https://minio:9000',
    'standby.role=follower,standby.target=s3://bucket/eu,standby.existingSecret=west,standby.extraArgs={--no-archive}',
    'kafka.enabled=true,kafka.advertised=log.example.org:9092',
    'kafka.second.enabled=true,kafka.second.service.type=LoadBalancer,kafka.second.service.loadBalancerSourceRanges[0]=10.0.0.0/8',
    'zoneFromNode=true,podSecurityContext.runAsUser=7,securityContext.runAsGroup=8,extraEnv[0].name=TZ,extraEnv[0].value=UTC',
    'extraVolumes[0].name=more,extraVolumes[0].secret.secretName=more,extraVolumeMounts[0].name=more,extraVolumeMounts[0].mountPath=/more',
    'extraContainers[0].name=side,extraInitContainers[0].name=first,service.loadBalancerSourceRanges[0]=10.0.0.0/8',
  ].flatMap((values) => ['--set', values]),
]

const BACKUP_TO_FOLDER = ['--set', 'backup.target=/backup,backup.existingClaim=backups']

const ARCHIVE_IN_FOLDER = ['--set', 'archive.target=/archive,archive.existingClaim=shared']

const STANDBY_SOURCE = ['--set', 'standby.role=source,standby.target=/the west,standby.existingClaim=west']

const APPLY = ['--set-json', JSON.stringify({ apply: { file: 'topics:\n  declared:\n' } })]

const helm = (...args: string[]): string => runProgram(installedProgram('helm'), args)
const render = (t: TestContext, ...values: string[]): string =>
  helm('template', 'log', buildHelmChart(tempDir(t)), '--namespace', 'shop', ...values)
const resourcesOf = (t: TestContext, ...values: string[]): Resource[] =>
  parseAllDocuments(render(t, ...IMAGE, ...values)).map((document) => document.toJS() as Resource)

/** Returns a function that runs a container of a pod in the network of the first broker, or another command in that container. */
function podRunner(t: TestContext, containers: Containers, resources: readonly Resource[]) {
  const claims = new Map<string, string>()
  return (
    pod: PodSpec,
    container = pod.containers[0]!,
    command = [...(container.command ?? ['synod']), ...container.args],
  ) => {
    const mounts = container.volumeMounts.map(({ name, mountPath, readOnly }) => {
      const volume = pod.volumes.find((each) => each.name === name)!
      const claim = volume.persistentVolumeClaim?.claimName
      const source = claims.get(claim ?? '') ?? volumeFolder(t, volume, resources)
      if (claim !== undefined) claims.set(claim, source)
      return { source, target: mountPath, isReadOnly: readOnly === true }
    })
    const env = variablesOf(container, { labels: {} }, resources)
    return containers.start({ host: '1', command, env, mounts })
  }
}

/** Makes a planned switch with the commands of the guide. The cluster is first the source, and then, without its topics, the standby. */
async function switchToStandby(t: TestContext, containers: Containers, installed: readonly Resource[]) {
  const guide = readFileSync('docs/guides/second-region.md', 'utf8')
  const [close, promote] = [
    ...guide.matchAll(/^kubectl exec deploy\/synod-standby -c switch -- (.*?) +#/gm),
  ].map((match) => match[1]!.split(' '))
  const resources = [...installed]
  const run = podRunner(t, containers, resources)
  const upgradeTo = (role: string) => {
    // As in an upgrade, the Secrets stay.
    resources.unshift(
      ...resourcesOf(t, ...STANDBY_SOURCE, '--set', `standby.role=${role}`).filter(
        ({ metadata }) => metadata.name === 'log-standby',
      ),
    )
    const pod = resources.find(({ kind }) => kind === 'Deployment')!.spec.template.spec
    const idle = pod.containers.find((container) => Reflect.get(container, 'name') === 'switch')!
    return { start: () => run(pod), inSwitch: (command?: string[]) => run(pod, idle, command) }
  }

  const source = upgradeTo('source')
  const [backups, idle] = [source.start(), source.inSwitch()]
  await printed(backups, /Created the backup/)
  await outputOf(source.inSwitch(close))
  for (const each of [backups, idle]) {
    process.kill(mainPidOf(each), 'SIGTERM')
    await outputOf(each)
  }

  const deletion = `export SYNOD_URL=https://log.shop.svc:8080
    key=$(synod api-key create cleaner --grant admin --config /etc/synod/broker.yaml --url $SYNOD_URL)
    SYNOD_API_KEY=$key synod topic delete orders --yes`
  await outputOf(source.inSwitch(['sh', '-ec', deletion]))
  const standby = upgradeTo('follower')
  const follower = standby.start()
  await printed(follower, /Copied the backup/)
  const promotion = standby.inSwitch(promote)
  await outputOf(promotion)
  assert.match(promotion.err(), /no record is lost/)
  assert.equal(await follower.ended, 1)
  assert.equal(await standby.start().ended, 1, 'A restart after the promotion is refused.')
}

check('Helm accepts the packaged chart, and rejects a missing image and misspelled values', (t) => {
  helm('lint', '--strict', buildHelmChart(tempDir(t)), ...IMAGE)
  assert.throws(() => render(t), /Set image\.repository/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'tls.existingSecrets=issued'), /existingSecrets/)
})

check('each broker gets a Service for its second Kafka port', (t) => {
  const services = resourcesOf(t, ...OTHER_VALUES).filter(({ metadata }) => metadata.name.includes('-kafka-'))
  assert.deepEqual(
    services.map(({ metadata, spec }) => [
      metadata.name,
      Reflect.get(spec.selector, 'apps.kubernetes.io/pod-index'),
    ]),
    ['1', '2', '3', '4', '5'].map((id) => [`log-kafka-${id}`, id]),
  )
  assert.throws(() => render(t, ...IMAGE, '--set', 'kafka.second.enabled=true'), /needs kafka\.enabled/)
})

check('the usual values reach the pods, and the PodMonitor selects them', (t) => {
  const resources = resourcesOf(t, ...OTHER_VALUES, '--set', 'podMonitor.enabled=true')
  const specOf = (wanted: string) => resources.find(({ kind }) => kind === wanted)!.spec
  const { selector, template } = specOf('StatefulSet')
  assert.deepEqual({ ...template.spec, ...POD_VALUES }, template.spec)
  const texts = [
    `synod@${DIGEST}`,
    '"team":"a"',
    '"team":"b"',
    '"runAsUser":7',
    '"runAsGroup":8',
    '"TZ"',
    '"/more"',
  ]
  for (const text of [...texts, '"secretName":"more"', '"side"', '"first"'])
    assert.ok(JSON.stringify(template).includes(text), text)
  assert.deepEqual(specOf('PodMonitor').selector, selector)
  const jobLabels = specOf('Job').template.metadata.labels
  assert.notDeepEqual({ ...jobLabels, ...selector.matchLabels }, jobLabels, 'The Job is no broker.')
})

check('the CronJob for backups exists only with a target, and needs its credentials or its volume', (t) => {
  assert.doesNotMatch(render(t, ...IMAGE), /CronJob/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'backup.target=s3://bucket'), /backup\.existingSecret/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'backup.target=/backup'), /backup\.existingClaim/)
  const withRole = render(t, ...IMAGE, '--set', 'backup.target=s3://bucket,backup.serviceAccountName=saver')
  assert.match(withRole, /serviceAccountName: "saver"/)
  const { template } = resourcesOf(t, ...OTHER_VALUES).find(({ kind }) => kind === 'CronJob')!.spec
    .jobTemplate.spec
  for (const text of [
    '"s3://bucket/log","--keep=7"',
    '"secretRef":{"name":"aws"}',
    'name":"synod-backup"',
    '"/more"',
  ])
    assert.ok(JSON.stringify(template).includes(text), text)
})

check('a standby needs a role and a target, shares its options with a switch, and applies no file', (t) => {
  assert.doesNotMatch(render(t, ...IMAGE), /standby/)
  for (const [values, problem] of [
    ['standby.role=leader', /standby.role/],
    ['standby.role=source', /needs standby\.target/],
    ['standby.role=source,standby.target=s3://bucket', /standby\.existingSecret/],
  ] as const)
    assert.throws(() => render(t, ...IMAGE, '--set', values), problem)
  assert.match(render(t, ...IMAGE, ...STANDBY_SOURCE, ...APPLY), /log-apply/)
  const resources = resourcesOf(t, ...OTHER_VALUES, ...APPLY)
  assert.doesNotMatch(JSON.stringify(resources), /log-apply/)
  const [script, deployment] = resources.filter(({ metadata }) => metadata.name === 'log-standby')
  const { selector, template } = deployment!.spec
  assert.deepEqual({ ...template.metadata.labels, ...selector.matchLabels }, template.metadata.labels)
  assert.match(template.spec.containers[0]!.args.join(' '), /log-5\S+ --no-archive --follow$/)
  assert.match(script!.data['run']!, /log-5\S+ '--no-archive' "\$@"/)
  for (const container of template.spec.containers)
    assert.deepEqual(Reflect.get(container, 'envFrom'), [{ secretRef: { name: 'west' } }])
})

check('the archive gets its target, and its keys, its role or its volume', (t) => {
  assert.doesNotMatch(render(t, ...IMAGE), /archive|AWS_/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'archive.target=/archive'), /archive\.existingClaim/)
  assert.throws(() => render(t, ...IMAGE, '--set', 'archive.target=bucket'), /archive.target/)
  const resources = resourcesOf(t, ...OTHER_VALUES, '--set', 'extraEnvFrom[0].secretRef.name=more')
  const settings = resources.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'log')!
  assert.match(settings.data['broker.yaml']!, /^archive:\n +target: s3:\/\/bucket\/old$/m)
  const container = resources.find(({ kind }) => kind === 'StatefulSet')!.spec.template.spec.containers[0]!
  const { AWS_REGION, AWS_ENDPOINT_URL } = variablesOf(container, { labels: {} }, resources)
  assert.deepEqual(
    [AWS_REGION, AWS_ENDPOINT_URL, Reflect.get(container, 'envFrom')],
    ['eu-west-1', 'https://minio:9000', [{ secretRef: { name: 'keys' } }, { secretRef: { name: 'more' } }]],
  )
  const withRole = render(
    t,
    ...IMAGE,
    '--set',
    'archive.target=s3://bucket,serviceAccount.annotations.role-arn=arn',
  )
  assert.match(withRole, /annotations: \{"role-arn":"arn"\}/)
})

check("the setting memory follows the pod's limit, and may not exceed it", (t) => {
  const memoryWith = (values: string) => /memory: (\w+B)$/m.exec(render(t, ...IMAGE, '--set', values))?.[1]
  assert.equal(memoryWith('resources.limits.memory=2.5Gi'), `${budgetWithin(2.5 * 2 ** 30) / 2 ** 20}MiB`)
  assert.equal(memoryWith('resources.limits.memory=1000000000'), `${budgetWithin(1e9) / 2 ** 20}MiB`)
  assert.equal(memoryWith('settings.memory=1GiB'), '1GiB')
  assert.equal(memoryWith('resources.limits=null,settings.memory=4GiB'), '4GiB')
  assert.throws(() => memoryWith('settings.memory=2GiB'), /settings.memory is 2GiB, but only 1024MiB fit/)
  assert.throws(() => memoryWith('resources.limits.memory=100M'), /needs at least 160Mi/)
})

check('the rendered objects match the schemas of Kubernetes', (t) => {
  const file = join(tempDir(t), 'objects.yaml')
  const validate = (text: string) => {
    writeFileSync(file, text)
    const args = ['--strict', '--quiet', '--kubernetes-version', '1.31', file]
    const { status, stdout } = spawnSync(pythonTool('kubernetes-validate'), args, { encoding: 'utf8' })
    return { status, stdout }
  }
  const objects = `${render(t, ...IMAGE, ...BACKUP_TO_FOLDER, ...ARCHIVE_IN_FOLDER, ...APPLY, ...STANDBY_SOURCE)}\n${render(t, ...IMAGE, ...OTHER_VALUES)}\n`
  assert.deepEqual(validate(objects), { status: 0, stdout: '' })
  assert.notEqual(validate(objects.replace('podManagementPolicy', 'podPolicy')).status, 0)
})

check(
  "the chart's pods form a closed cluster, the command in its notes prints the first key, its Jobs take a backup and apply a file, and a standby is promoted",
  async (t) => {
    const resources = resourcesOf(t, ...BACKUP_TO_FOLDER, ...ARCHIVE_IN_FOLDER, ...APPLY)
    const { metadata, spec } = resources.find(({ kind }) => kind === 'StatefulSet')!
    const container = spec.template.spec.containers[0]!
    const { args, ports, readinessProbe, volumeMounts } = container
    const ids = ['1', '2', '3']
    const nameOf = (id: string): string => `${metadata.name}-${id}.${spec.serviceName}.shop.svc`
    const hosts = new Map(ids.map((id) => [id, [nameOf(id), ...(id === '2' ? ['log.shop.svc'] : [])]]))
    const containers = await Containers.open(t, hosts)

    const projected = volumeFolder(t, spec.template.spec.volumes[0]!, resources)
    const claims = new Map(ids.map((id) => [id, volumeFolder(t, { name: 'data' }, [])]))
    const shared = new Map([
      ['archive', volumeFolder(t, { name: 'archive' }, [])],
      ['settings', projected],
    ])
    const run = (id: string, command: readonly string[], more: Record<string, string> = {}) => {
      const variables = variablesOf(container, { labels: { 'apps.kubernetes.io/pod-index': id } }, resources)
      const mounts = volumeMounts.map(({ name, mountPath, readOnly }) => {
        return {
          source: shared.get(name) ?? claims.get(id)!,
          target: mountPath,
          isReadOnly: readOnly === true,
        }
      })
      return containers.start({
        host: id,
        command,
        env: { ...variables, ...more },
        mounts,
      })
    }

    const pods = ids.map((id) => run(id, ['synod', ...args]))
    const { path, port } = readinessProbe!.httpGet
    const probed = ports.find(({ name }) => name === port)?.containerPort
    for (const [index, id] of ids.entries()) {
      await within(PATIENCE_MS, async () => {
        const probe = run('1', fetchCommand(`http://${nameOf(id)}:${probed}${path}`))
        await probe.ended
        assert.match(probe.out(), /^200 /, pods[index]!.err())
      })
    }

    const notes = readFileSync('packaging/helm/synod/templates/NOTES.txt', 'utf8')
    const firstKey = /-- (synod api-key create .*) >/.exec(notes)![1]!.split(' ')
    const client = (command: readonly string[]) =>
      run('1', command, { NODE_EXTRA_CA_CERTS: '/etc/synod/ca.crt' })
    await assertClosedAndWorking(client, ['https://log.shop.svc:8080', `https://${nameOf('3')}:8080`], () =>
      run('1', firstKey),
    )
    const startJob = podRunner(t, containers, resources)
    const job = resources.find(({ kind }) => kind === 'CronJob')!.spec.jobTemplate.spec.template.spec
    assert.match(await outputOf(startJob(job)), /1 topic, 1 record, 1 API key/)
    await switchToStandby(t, containers, resources)
    const apply = resources.findLast((each) => each.kind === 'Job' && each.metadata.name === 'log-apply')!
    assert.match(await outputOf(startJob(apply.spec.template.spec)), /\+ topic declared/)
    await assertCleanStop(pods)
  },
)
