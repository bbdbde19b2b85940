import { after } from 'node:test'
import { startKafkaCluster } from './kafka-cluster.ts'

/** The tests in admin and records run in one process, and share these. */
export const cluster = await startKafkaCluster({ after }, 3, { 'kafka.partitions': '4' })
export const client = await cluster.connectShared()
export const other = await cluster.connectShared(2)
