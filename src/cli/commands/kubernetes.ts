import type { Command } from 'commander'
import { writeFileDurably } from '../../base/files.ts'
import { withRetries } from '../client/retry.ts'
import { callKubernetes } from '../kubernetes/api.ts'
import { Rollout } from '../kubernetes/rollout.ts'
import type { Output } from '../process/output.ts'
import { withAdminOptions, type ClientOptions } from './options.ts'

interface NodeJson {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> }
}

const ZONE_LABEL = 'topology.kubernetes.io/zone'
const RETRY_MS = 60_000

export function addKubernetes(program: Command, output: Output): void {
  const kubernetes = program
    .command('kubernetes', { hidden: true })
    .description('the steps that the Helm chart runs in its pods')
  withAdminOptions(
    kubernetes
      .command('rollout')
      .description('record the id of the cluster, and restart each outdated pod when it may stop')
      .argument('<statefulset>', 'the StatefulSet of the brokers'),
  ).action((name: string, { cluster }: ClientOptions) => new Rollout(name, cluster, output).run())
  kubernetes
    .command('zone')
    .description('write the zone of a node to a file')
    .argument('<node>', 'the name of the node')
    .argument('<file>', 'where to write the zone')
    .action(async (node: string, file: string) => {
      const read = () => callKubernetes<NodeJson>('GET', `/api/v1/nodes/${node}`)
      const zone = (await withRetries({ forMs: RETRY_MS, note: output.note }, read)).metadata.labels?.[
        ZONE_LABEL
      ]
      if (zone === undefined)
        output.note(`Node ${node} has no label ${ZONE_LABEL}, so it counts as a zone of its own.`)
      await writeFileDurably(file, `${zone ?? node}\n`, { mode: 0o644 })
    })
}
