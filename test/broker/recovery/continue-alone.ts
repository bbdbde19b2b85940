import type { TestCluster } from '../../support/cluster.ts'

/** Kills all brokers, starts one of them again, and recovers the cluster from it. */
export async function continueAlone(cluster: TestCluster, survivor: number): Promise<void> {
  await cluster.pass(100)
  for (const id of cluster.ids) await cluster.kill(id)
  await cluster.open(survivor)
  const { recovery } = await cluster.until(() => cluster.services(survivor))
  await cluster.finish(recovery.run({ isDryRun: false, lost: undefined, by: 'test' }))
  await cluster.allReady()
}
