import assert from 'node:assert/strict'
import type { Grant } from '../../../../src/services/access/grants.ts'
import type { KeySpec } from '../../../../src/services/access/keys.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import type { KafkaCluster } from './kafka-cluster.ts'
import type { WireClient } from './wire-client.ts'

/** The first key closes the cluster. */
export async function newKey({ ports }: KafkaCluster, grants: readonly Grant[], more: Partial<KeySpec> = {}) {
  const { value, text } = await ports.access.createApiKey(
    { name: 'test', grants, limits: {}, ...more },
    BY_OPERATOR,
  )
  return { id: value.id, text }
}

/** Runs SASL with PLAIN, and returns the broker's response. */
export async function tryLogin(client: WireClient, secret: string) {
  await client.call('SaslHandshake', { mechanism: 'PLAIN' })
  return client.call('SaslAuthenticate', { authBytes: Buffer.from(`\0user\0${secret}`) })
}

export async function connectWith(cluster: KafkaCluster, secret: string): Promise<WireClient> {
  const client = await cluster.connect()
  const { errorCode, errorMessage } = await tryLogin(client, secret)
  assert.equal(errorCode, 0, errorMessage ?? '')
  return client
}
