import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext } from 'node:test'
import { launchBroker, type ServedBroker } from '../../../../support/served-broker.ts'
import { GroupScene, type SceneSetup } from './group-scene.ts'

/** Runs one broker for the enclosing suite. Returns a function that sets up a scene on it. */
export function scenesOnOneBroker(defaults: SceneSetup = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'synod-test-'))
  let broker: ServedBroker
  before(async () => (broker = await launchBroker(folder)))
  after(async () => {
    await broker.stop()
    rmSync(folder, { recursive: true, force: true })
  })
  return (t: TestContext, setup: SceneSetup = {}) =>
    GroupScene.create(broker.url, { ...defaults, ...setup }, t)
}
