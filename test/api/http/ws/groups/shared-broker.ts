import { after, before, type TestContext } from 'node:test'
import { startLocalBroker } from '../../../../support/local-broker.ts'
import { GroupScene, type SceneSetup } from './group-scene.ts'

/** Runs one broker for the enclosing suite. Returns a function that sets up a scene on it. */
export function scenesOnOneBroker(defaults: SceneSetup = {}) {
  const hooks: (() => unknown)[] = []
  let url: string
  before(async () => (url = (await startLocalBroker({ after: (hook) => hooks.push(hook) })).publicUrl))
  after(() => Promise.all(hooks.map((hook) => hook())))
  return (t: TestContext, setup: SceneSetup = {}) => GroupScene.create(url, { ...defaults, ...setup }, t)
}
