import { after } from 'node:test'
import { startKafkaCluster } from './kafka-cluster.ts'

/** The tests in consumers and groups run in one process, and share it. */
export const cluster = await startKafkaCluster({ after }, 3, { groupShards: '2' })
export const orders = await cluster.topic('orders', 2)
export const client = await cluster.connectShared()
