import assert from 'node:assert/strict'
import { join } from 'node:path'
import { OUTSIDE, pythonEnvironment, type CheckOutcome } from '../prepare.ts'
import { kafkajsOf } from './apache-kafka.ts'
import { PARTITIONS, Scene } from './scene.ts'

const RECORDS_PER_PARTITION = 10

/** The lag monitor that the manual names. The group has read as many records of each partition as its number. */
export function checkWithKafkatop(): Promise<CheckOutcome> {
  const bin = pythonEnvironment('kafkatop', join(OUTSIDE, 'kafka/kafkatop/requirements.txt'))
  return Scene.run(async (scene) => {
    await scene.createTopics('orders')
    const kafka = kafkajsOf(scene.cluster.kafkaAddresses)
    const [producer, admin] = [kafka.producer(), kafka.admin()]
    const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({
      partition,
      offset: String(partition),
    }))
    await Promise.all([producer.connect(), admin.connect()])
    for (const { partition } of partitions) {
      const messages = Array.from({ length: RECORDS_PER_PARTITION }, () => ({ partition, value: 'x' }))
      await producer.send({ topic: 'orders', messages })
    }
    await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions })
    await Promise.all([producer.disconnect(), admin.disconnect()])
    const words = [join(bin, 'kafkatop'), '--kafka-broker', scene.bootstrap, '--all', '--summary-json']
    const showsLag = () =>
      scene.until(async () => {
        const output = await scene.start({ name: 'kafkatop', words }).finish()
        const groups = JSON.parse(output) as Record<string, { topics: Record<string, unknown> }>
        assert.deepEqual(groups['billing']?.topics['orders'], {
          partitions: PARTITIONS,
          lag_max: RECORDS_PER_PARTITION,
          lag_min: RECORDS_PER_PARTITION - (PARTITIONS - 1),
        })
      })
    await showsLag()
    await scene.without(1, showsLag)
    return 'kafkatop shows the lag of a group, also while a broker is down'
  })
}
