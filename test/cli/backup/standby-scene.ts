import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { createBackup } from '../../../src/cli/backup/create.ts'
import { Follower, type FollowSpec } from '../../../src/cli/backup/standby/follower.ts'
import { readRole } from '../../../src/cli/backup/role.ts'
import { listTopicNames, listTopics } from '../../../src/cli/client/calls.ts'
import { PARQUET } from '../../../src/services/log/blocks/parquet.ts'
import { clusterAt } from '../run-command.ts'
import { startBackupScene, type Site } from './backup-scene.ts'

/** A source with the topic `orders` and a backup, and a standby that has copied it. The test takes the follower's steps itself. */
export async function startStandbyScene(t: TestContext, options = {}) {
  const { fresh: standby, ...scene } = await startBackupScene(t, options)
  const { source, folder } = scene
  const jobAt = ({ proxy }: Site) => ({
    cluster: clusterAt(proxy.url).with({ retry: { forMs: 30_000, note() {} }, isRepeatable: true }),
    store: new FolderStore(folder),
    codec: PARQUET,
    reporter: { begin() {}, advance() {}, warn() {} },
  })
  const newFollower = async (spec: FollowSpec, wait = async () => {}) => {
    const follower = new Follower(jobAt(standby), spec)
    await follower.begin(wait)
    return follower
  }
  await source.topic('orders', 3)
  const first = await scene.backUp()
  const follower = await newFollower({ name: 'first' })
  await follower.follow()
  return {
    ...scene,
    standby,
    first,
    follower,
    newFollower,
    promote: (more = '') => standby.direct(`backup restore ${folder} --promote ${more}`.trim()),
    backUpFrequently: (isQuick: boolean, everyMs = 3_600_000) =>
      createBackup(jobAt(source), { keep: 1, frequent: { everyMs, isQuick, known: new Map() } }),
    async catchUp(by = follower) {
      await scene.backUp()
      const followed = (await by.follow())!
      assert.deepEqual(followed.failed, [])
      return followed
    },
    /** The standby has exactly the topics, settings and records of the source. */
    async assertSame(): Promise<void> {
      const settingsAt = async ({ cluster }: Site) =>
        (await listTopics(cluster)).map(({ name, partitionCount, config }) => ({
          name,
          partitionCount,
          config,
        }))
      assert.deepEqual(await settingsAt(standby), await settingsAt(source))
      for (const name of await listTopicNames(source.cluster))
        assert.equal(await standby.exported(name), await source.exported(name))
    },
    /** The command fails, and leaves the standby and the target as they were. */
    async assertRefused(command: () => Promise<unknown>, message: RegExp): Promise<void> {
      const state = async () => [
        await readRole(standby.cluster),
        await listTopics(standby.cluster),
        await standby.exported('orders'),
        await new FolderStore(folder).list(''),
      ]
      const before = await state()
      await assert.rejects(command(), { message })
      assert.deepEqual(await state(), before)
    },
  }
}
