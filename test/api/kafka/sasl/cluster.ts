import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after } from 'node:test'
import { tempDir } from '../../../support/temp-dir.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { newKey } from '../support/logins.ts'

const clusterSecretFile = join(tempDir({ after }), 'secret')
writeFileSync(clusterSecretFile, randomBytes(32).toString('hex'), { mode: 0o600 })

/** One broker that asks for credentials. The files of this folder run in one process, and share it. */
export const cluster = await startKafkaCluster({ after }, 1, { clusterSecretFile, autoCreateTopics: true })
await Promise.all([cluster.topic('orders'), cluster.topic('stock')])
export const adminKey = await newKey(cluster, ['admin'])
export const key = await newKey(cluster, ['read:orders'])
