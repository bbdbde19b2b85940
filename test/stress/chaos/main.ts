import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FILE_SYSTEMS } from '../../support/hosts/loop-disk.ts'
import { canCreateNamespaces, enterPrivateNamespaces } from '../../support/hosts/namespaces.ts'
import { buildDiskShim } from './disk/disk-shim.ts'
import { Machine, MACHINE_PROGRAMS } from './machine.ts'
import { isClean, showReport } from './report.ts'
import { runChaos } from './run-chaos.ts'
import { FAULT_KINDS, MACHINE_KINDS } from './schedule.ts'

const USAGE = `npm run stress -- chaos [--minutes 5 | --power-cuts N] [--fs ext4|xfs | --loopback] [--brokers 3] [--partitions 12] [--seed S] [--retention-s 60] [--only KIND,KIND] [--groups] [--kafka] [--workload] [--secure] [--keep]
kinds: ${FAULT_KINDS.join(', ')}
With root, each broker gets a network namespace, a file system and a clock of its own.
--power-cuts cuts the power of all brokers N times in quick succession, and damages a file of one after half of the cuts.
--fs gives all brokers this file system. By default, they take turns.
--loopback runs as it does without root: through proxies, which can also delay a link.
--retention-s: how long the topic keeps records; 0: until they are trimmed.
--groups adds consumer groups, and kills and freezes their workers, members and coordinators.
--kafka adds Kafka's producers and readers.
--workload adds them too, and runs test/workload: random sets of all features on the same topics.
--secure uses TLS on both ports, and a key.
--keep keeps the history, data and logs of a run that is clean, too.`

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '5' },
      brokers: { type: 'string', default: '3' },
      partitions: { type: 'string', default: '12' },
      'retention-s': { type: 'string', default: '60' },
      'power-cuts': { type: 'string' },
      fs: { type: 'string' },
      loopback: { type: 'boolean', default: false },
      only: { type: 'string' },
      groups: { type: 'boolean', default: false },
      kafka: { type: 'boolean', default: false },
      workload: { type: 'boolean', default: false },
      secure: { type: 'boolean', default: false },
      keep: { type: 'boolean', default: false },
      seed: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
    },
  })
  const [minutes, brokers, partitions, seed, retentionS] = [
    values.minutes,
    values.brokers,
    values.partitions,
    values.seed,
    values['retention-s'],
  ].map(Number) as [number, number, number, number, number]
  const kinds = values.only?.split(',').flatMap((name) => FAULT_KINDS.filter((kind) => kind === name))
  const areKindsKnown = kinds?.length === values.only?.split(',').length
  const cutCount = values['power-cuts'] === undefined ? undefined : Number(values['power-cuts'])
  const types = FILE_SYSTEMS.filter((type) => type === (values.fs ?? type))
  if (
    types.length === 0 ||
    (cutCount !== undefined && !(Number.isInteger(cutCount) && cutCount > 0)) ||
    !areKindsKnown ||
    !(minutes > 0) ||
    !(brokers >= 2 && brokers <= 7) ||
    !(partitions >= 1) ||
    !(retentionS >= 0) ||
    !Number.isSafeInteger(seed)
  ) {
    console.error(USAGE)
    return 2
  }
  const hasMachines =
    cutCount !== undefined || values.fs !== undefined || (!values.loopback && canCreateNamespaces())
  if (hasMachines) await enterPrivateNamespaces(MACHINE_PROGRAMS)
  else
    console.log(
      `The brokers share this machine, so these faults, which need root, are skipped: ${MACHINE_KINDS.join(', ')}.`,
    )
  const length = cutCount === undefined ? `${minutes} minutes` : `${cutCount} power cuts`
  const folder = mkdtempSync(join(tmpdir(), 'synod-chaos-'))
  console.log(`seed ${seed}, ${brokers} brokers, ${partitions} partitions, ${length}, in ${folder}`)
  const shim = buildDiskShim(folder)
  if ('missing' in shim) console.log(`${shim.missing} Disk faults are skipped.`)
  const machines = hasMachines ? await Machine.createAll(folder, brokers, types) : undefined
  const report = await runChaos({
    folder,
    brokers,
    partitions,
    seed,
    faultsMs: minutes * 60_000,
    durationMs: { min: 2_000, max: 10_000 },
    quietMs: { min: 2_000, max: 6_000 },
    kinds,
    machines,
    ...(cutCount !== undefined && {
      faultsMs: Infinity,
      episodeCount: cutCount,
      kinds: kinds ?? ['power-cut-all', 'power-cut-damage'],
      overlaps: true,
      durationMs: { min: 0, max: 0 },
      quietMs: { min: 0, max: 1_000 },
    }),
    hasGroups: values.groups,
    hasKafkaPort: values.kafka || values.workload,
    hasWorkload: values.workload,
    isSecure: values.secure,
    diskShim: 'library' in shim ? shim.library : undefined,
    // At their full pace, the plain producers leave hardly any CPU time to the workload, or to brokers that keep starting.
    producerPauseMs: values.workload ? 400 : cutCount === undefined ? 20 : 100,
    retentionMs: retentionS === 0 ? null : Math.ceil(retentionS * 1_000),
    say: (sentence) => console.log(sentence),
  })
  console.log(`\n${showReport(report)}\n`)
  for (const { disk } of machines ?? []) await disk.unmount()
  if (isClean(report)) {
    if (!values.keep) rmSync(folder, { recursive: true })
    console.log(values.keep ? `Nothing is wrong. The history is ${report.historyPath}.` : 'Nothing is wrong.')
    return 0
  }
  console.log(
    `Something is wrong. The history is ${report.historyPath}; the logs, and the data or its disk images, are beside it.`,
  )
  return 1
}

// Exit normally on a signal, because paused brokers would otherwise outlive this process.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
process.exitCode = await main()
