import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import type { GatewayOptions } from '../../../src/api/http/options.ts'
import type { TopicConfig } from '../../../src/base/topic-settings.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { openGateway } from '../http/support/open-gateway.ts'
import { openPorts, WatchedLog } from '../http/support/test-ports.ts'
import { cleanUpAfter } from '../../support/runner/scope.ts'

export type Scene = Awaited<ReturnType<Awaited<ReturnType<typeof openScenes>>>>

interface Setup {
  readonly partitions?: number
  readonly config?: Partial<TopicConfig>
  readonly options?: Partial<GatewayOptions>
}

/** Starts a broker. Each scene on it has a gateway, a topic, and a key with one right to the names that begin like that topic's. */
export async function openScenes(suite: TestContext) {
  const shared = await openPorts(suite)
  const createApiKey = (name: string, grant: 'admin' | `${'read' | 'produce'}:${string}`) =>
    shared.access.createApiKey({ name, grants: [grant], limits: {}, expiresAtMs: undefined }, BY_OPERATOR)
  await createApiKey('admin', 'admin')
  let count = 0
  return async (t: TestContext, right: 'read' | 'produce', { partitions, config, options }: Setup = {}) => {
    const log = new WatchedLog(shared)
    const { gateway, ports, url, logged } = await openGateway(t, options, { ...shared, log })
    cleanUpAfter(t, () => assert.deepEqual(logged, []))
    const topic = await ports.topics.add(`scene-${++count}-topic`, partitions, config)
    const key = await createApiKey(topic.name, `${right}:${topic.name}*`)
    const revoke = () => ports.access.revokeApiKey(key.value.id, undefined, BY_OPERATOR)
    const headers = { Authorization: `Bearer ${key.text}` }
    return { t, service: gateway.service, ports, log, url, logged, topic, headers, revoke }
  }
}
