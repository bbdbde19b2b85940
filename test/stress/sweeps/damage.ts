// Damages each region of each kind of file where it does the most harm. Only two of three brokers have the latest records when the power
// fails. One of them is damaged, and returns together with the broker that lacks the records. The intact one returns last.
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { within } from '../../support/eventually.ts'
import type { FileSystem } from '../../support/hosts/loop-disk.ts'
import { Random } from '../../support/random.ts'
import { createTopic } from '../../system/api.ts'
import { ChaosCluster } from '../chaos/chaos-cluster.ts'
import { storeIdIn } from '../chaos/disk/damage.ts'
import { DamagedDisks } from '../chaos/disk/damaged-disks.ts'
import { Operator } from '../chaos/disk/operator.ts'
import { CHANCE_MS } from '../chaos/disk/power-cut.ts'
import { untilInSync } from '../chaos/final-state.ts'
import { Machine } from '../chaos/machine.ts'
import { damageRegion, REGION_DAMAGES, regionsIn } from '../flips/regions.ts'
import { Ledger } from './ledger.ts'
import { restoreFolder, type Trials } from './trials.ts'

const [DAMAGED, INTACT, BEHIND] = [1, 2, 3]
const BROKERS = 3
const HEAL_MS_MAX = 90_000

export async function sweepDamage(
  folder: string,
  types: readonly FileSystem[],
  trials: Trials,
  seed: number,
): Promise<void> {
  const machines = await Machine.createAll(folder, BROKERS, types)
  const cluster = await ChaosCluster.start({ folder, brokers: BROKERS, machines })
  const snapshotOf = (id: number): string => join(folder, `snapshot-${id}`)
  const random = new Random(seed)
  const ledger = await fill(cluster)
  await cluster.cutPower(cluster.ids, random)
  for (const id of cluster.ids) cpSync(cluster.dataFolderOf(id), snapshotOf(id), { recursive: true })
  cluster.allowDamage(DAMAGED)
  const cases = REGION_DAMAGES.flatMap((damage) =>
    regionsIn(snapshotOf(DAMAGED)).map((region) => ({ damage, region })),
  )
    .filter(({ damage, region }) => trials.includes(`${damage} in ${region.file}, ${region.name}`))
    .filter((_, index) => index % trials.every === 0)
  console.log(`${cases.length} trials`)
  for (const { damage, region } of cases) {
    for (const id of cluster.ids)
      restoreFolder(cluster.machine(id).disk, cluster.dataFolderOf(id), snapshotOf(id))
    const name = damageRegion(cluster.dataFolderOf(DAMAGED), region, damage, random)
    await trials.judge(name, () => recover(cluster, ledger.copy(), storeIdIn(snapshotOf(DAMAGED))))
  }
  await cluster.stop()
  for (const { disk } of machines) await disk.unmount()
}

/** Puts records into the tables and the logs of each database. The last ones miss one broker. */
async function fill(cluster: ChaosCluster): Promise<Ledger> {
  const ledger = new Ledger('ledger')
  const url = cluster.urlOf(INTACT)
  const append = async (bytes: number): Promise<void> => {
    for (let count = 0; count < 20; count++) await within(HEAL_MS_MAX, () => ledger.append(url, bytes))
  }
  await within(HEAL_MS_MAX, () =>
    createTopic(url, ledger.topic, { partitions: 1, replicationFactor: BROKERS, config: { keyIndex: true } }),
  )
  await append(2_000)
  await Promise.all(cluster.ids.map((id) => cluster.end(id, 'SIGTERM')))
  await Promise.all(cluster.ids.map((id) => cluster.launch(id)))
  await append(2_000)
  await untilInSync(cluster.urls, ledger.topic, { replicas: BROKERS, timeoutMs: HEAL_MS_MAX })
  await cluster.end(BEHIND, 'SIGTERM')
  // A log that is never synced would be empty after the cut, and have no regions.
  cluster.machine(DAMAGED).disk.sync()
  await append(100)
  return ledger
}

/** Rejects unless restarts alone heal the damaged broker, and all brokers then serve the same records, with every receipt among them. */
async function recover(cluster: ChaosCluster, ledger: Ledger, storeId: string | undefined): Promise<string> {
  const damagedDisks = new DamagedDisks(BROKERS)
  damagedDisks.markDamaged(DAMAGED, storeId)
  const operator = new Operator({ cluster, damagedDisks, topic: ledger.topic, say: () => {} })
  const brokenCount = cluster.brokenInvariants.length
  cluster.unexpectedEnds.length = 0
  try {
    for (const id of [DAMAGED, BEHIND]) await cluster.launch(id)
    const startMs = await cluster.untilOneListens([BEHIND])
    const early = await within(CHANCE_MS + startMs, () => ledger.append(cluster.urlOf(BEHIND))).then(
      () => 'went on',
      () => 'waited',
    )
    await cluster.launch(INTACT)
    await within(HEAL_MS_MAX, () => ledger.append(cluster.urlOf(INTACT)))
    await within(HEAL_MS_MAX, async () => {
      const [first, ...others] = await Promise.all(cluster.urls.map((url) => ledger.check(url)))
      for (const other of others) assert.deepEqual(other, first, 'The brokers serve different records.')
      assert.equal(operator.whyNotWell, undefined, operator.whyNotWell)
    })
    assert.deepEqual([...cluster.unexpectedEnds, ...cluster.brokenInvariants.slice(brokenCount)], [])
    return `two brokers ${early}, and the store was ${damagedDisks.recoveries[0]!.isReplaced ? 'replaced' : 'kept'}`
  } finally {
    await Promise.all([operator.stop(), ...cluster.ids.map((id) => cluster.end(id, 'SIGKILL'))])
  }
}
