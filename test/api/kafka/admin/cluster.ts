import { after } from 'node:test'
import { startKafkaCluster } from '../support/kafka-cluster.ts'

/** The files of this folder run in one process, and share these. */
export const cluster = await startKafkaCluster({ after }, 3, { 'kafka.partitions': '4' })
export const client = await cluster.connectShared()
export const other = await cluster.connectShared(2)
