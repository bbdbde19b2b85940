import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { buildHelmChart } from '../../../packaging/helm-chart.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { Containers } from './containers.ts'
import { CONTROL, ControlPlane, SLOW_MS } from './control-plane.ts'
import { isReady, Kubelet, OBJECTS } from './kubelet.ts'
import { NAMESPACE } from './pod.ts'
import { outputOf } from './processes.ts'
import { check } from './tools.ts'

const IDS = ['1', '2', '3']

check(
  'on a real control plane, no upgrade stops writes, and brokers without volumes form no cluster',
  async (t) => {
    const hosts = new Map(IDS.map((id) => [id, [`log-${id}.log-brokers.${NAMESPACE}.svc`]])).set(CONTROL, [])
    const containers = await Containers.open(t, hosts)
    const plane = await ControlPlane.start(t, containers)
    for (const host of hosts.keys()) {
      const labels = { 'topology.kubernetes.io/zone': `zone-${host}` }
      await plane.call('POST', '/api/v1/nodes', { metadata: { name: `node-${host}`, labels } })
    }
    const kubelet = new Kubelet(t, plane, containers)
    const chart = buildHelmChart(tempDir(t))
    const helm = (command: string, values: string) =>
      plane.helm(command, 'log', chart, '--timeout=10m', `--set=image.repository=synod,${values}`)
    const jobSays = (pattern: RegExp) =>
      within(SLOW_MS, () => assert.match(kubelet.container('log-rollout').process.out(), pattern))
    const synod = (...args: string[]) =>
      outputOf(kubelet.container('log-2').exec(['synod', ...args, '--config', '/etc/synod/broker.yaml']))
    const readyPods = (...names: string[]) =>
      within(SLOW_MS, async () => {
        const ready = (await kubelet.pods()).filter(isReady).map(({ metadata }) => metadata.name)
        assert.deepEqual(
          ready.filter((name) => !name.includes('rollout')),
          names,
        )
      })
    const step = (name: string, body: () => Promise<void>) =>
      body().then(() => t.diagnostic(`${name}:\n${kubelet.container('log-rollout').process.out()}`))

    await kubelet.during(async () => {
      await outputOf(helm('install', 'zoneFromNode=false'))
      const token = (await synod('api-key', 'create', 'ops', '--grant', 'admin')).trim()
      const send = (method: string, id: string, path: string, body?: object) =>
        plane.send(method, `https://${containers.addressOf(id)}:8080/v1/${path}`, { token, body })
      assert.match(await synod('broker', 'list'), /copied-1[^]*copied-2[^]*copied-3/)
      await send('PUT', '2', 'topics/orders', {})
      await send('PUT', '2', 'topics/strict', { config: { minInSync: 3 } })

      await step('A topic that needs all brokers holds the upgrade up', async () => {
        const upgrade = helm('upgrade', 'zoneFromNode=true')
        await jobSays(/Broker 3 must not stop now. Too few replicas would be in sync for strict\/0/)
        assert.deepEqual(kubelet.deleted, [])

        kubelet.downHosts.add('1')
        await readyPods('log-2', 'log-3')
        await send('DELETE', '2', 'topics/strict')
        await jobSays(/Restarting log-1: its broker is down already[^]*Not ready: log-1/)
        // Nothing announces that a pod is left alone, so the test writes for a while.
        for (let count = 0; count < 20; count++, await delay(500))
          await send('POST', '3', 'topics/orders/records', {})
        assert.deepEqual(kubelet.deleted, ['log-1'])

        kubelet.downHosts.clear()
        await outputOf(upgrade)
        assert.deepEqual(kubelet.deleted.splice(0), ['log-1', 'log-3', 'log-2'])
        assert.match(await synod('broker', 'list'), /zone-1[^]*zone-2[^]*zone-3/)
      })

      await step(
        'A version that cannot start stops at its first pod, and a rollback repairs that pod',
        async () => {
          const upgrade = helm('upgrade', 'zoneFromNode=true,settings.suspectMs=30')
          await jobSays(/Restarting log-3[^]*Not ready: log-3/)
          await within(SLOW_MS, () => assert.match(kubelet.container('log-3').process.err(), /suspectMs 30/))
          process.kill(upgrade.pid, 'SIGTERM')
          await upgrade.ended
          await send('POST', '1', 'topics/orders/records', {})
          await outputOf(plane.helm('rollback', 'log', '--timeout=10m'))
          assert.deepEqual(kubelet.deleted.splice(0), ['log-3', 'log-3'])
          const { records } = JSON.parse(await send('GET', '3', 'topics/orders/records')) as {
            records: unknown[]
          }
          assert.equal(records.length, 21)
        },
      )

      await step('Without their volumes, the brokers wait until the ConfigMap is deleted', async () => {
        const { id } = JSON.parse(await synod('cluster', '--json')) as { id: string }
        for (const host of IDS) kubelet.downHosts.add(host)
        await Promise.all(IDS.map((host) => kubelet.container(`log-${host}`).process.ended))
        kubelet.loseVolumes()
        kubelet.downHosts.clear()
        const waiting = new RegExp(`Waiting for a member of cluster ${id}`)
        for (const host of IDS)
          await within(SLOW_MS, () => assert.match(kubelet.container(`log-${host}`).process.err(), waiting))
        await readyPods()

        await plane.call('DELETE', `${OBJECTS}/configmaps/log-cluster-id`)
        await outputOf(helm('upgrade', 'podAnnotations.restart=now'))
        const { data } = await plane.call<{ data: { clusterId: string } }>(
          'GET',
          `${OBJECTS}/configmaps/log-cluster-id`,
        )
        assert.notEqual(data.clusterId, id)
      })
    })
  },
)
