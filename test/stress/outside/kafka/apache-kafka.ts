import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import kafkajs, { type Kafka, type RetryOptions } from 'kafkajs'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { java, writeProperties } from './java.ts'
import { Program, type Command } from './program.ts'

/** Formats the disks of Apache Kafka nodes that are brokers and controllers at once. Returns the commands that start them. */
export async function formatApacheKafka(
  folder: string,
  count: number,
  jvmFlags?: string[],
  settings: Parameters<typeof writeProperties>[1] = {},
  /** `host:port` of each broker, and then of each controller. The default is free ports of this machine. */
  listeners?: readonly string[],
): Promise<{ readonly addresses: readonly string[]; readonly commands: readonly Command[] }> {
  const free =
    listeners ?? (await freePorts(2 * count, '127.0.0.1', new Set())).map((port) => `127.0.0.1:${port}`)
  const [addresses, controllers] = [free.slice(0, count), free.slice(count)]
  const clusterId = randomBytes(16).toString('base64url')
  const commands = addresses.map(async (address, index) => {
    const name = `kafka-${index + 1}`
    const file = writeProperties(join(folder, `${name}.properties`), {
      'node.id': index + 1,
      'process.roles': 'broker,controller',
      listeners: `PLAINTEXT://${address},CONTROLLER://${controllers[index]}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': controllers.map((each, at) => `${at + 1}@${each}`).join(','),
      'log.dirs': join(folder, name),
      'min.insync.replicas': Math.floor(count / 2) + 1,
      'offsets.topic.replication.factor': count,
      ...settings,
    })
    const format = java('kafka.tools.StorageTool', ['format', `--cluster-id=${clusterId}`, '--config', file])
    await new Program(format, folder).finish()
    return { ...java('kafka.Kafka', [file], jvmFlags), name }
  })
  return { addresses, commands: await Promise.all(commands) }
}

/** A client for any brokers that speak Kafka's protocol. */
export function kafkajsOf(addresses: readonly string[], retry: RetryOptions = {}): Kafka {
  return new kafkajs.Kafka({ brokers: [...addresses], logLevel: kafkajs.logLevel.NOTHING, retry })
}
