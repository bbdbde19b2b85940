import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FILE_SYSTEMS } from '../../support/hosts/loop-disk.ts'
import { enterPrivateNamespaces } from '../../support/hosts/namespaces.ts'
import { MACHINE_PROGRAMS } from '../chaos/machine.ts'
import { sweepDamage } from './damage.ts'
import { sweepPowerCuts } from './power-cuts.ts'
import { Trials } from './trials.ts'

const USAGE = `npm run stress -- sweep cuts|damage [--fs ext4|xfs] [--only PATTERN] [--every N] [--seed S]
cuts cuts the power after each sync, rename and removal of a first start, a restart, a compaction and a trim.
damage damages each region of each kind of file after a power cut. The seed chooses the wrong bits.
--only takes a regular expression for the start of the lines that a sweep prints, such as 'restart.*kept' or 'journal.*last record'.
--every runs one of N trials.`

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      fs: { type: 'string' },
      only: { type: 'string', default: '' },
      every: { type: 'string', default: '1' },
      seed: { type: 'string', default: '1' },
    },
  })
  const sweep = { cuts: sweepPowerCuts, damage: sweepDamage }[positionals.join()]
  const types = FILE_SYSTEMS.filter((type) => type === (values.fs ?? type))
  const [every, seed] = [Number(values.every), Number(values.seed)]
  if (sweep === undefined || types.length === 0 || every < 1 || ![every, seed].every(Number.isSafeInteger)) {
    console.error(USAGE)
    return 2
  }
  await enterPrivateNamespaces(MACHINE_PROGRAMS)
  const folder = mkdtempSync(join(tmpdir(), 'synod-sweep-'))
  console.log(`The disk images and logs are in ${folder}.`)
  const trials = new Trials(every, new RegExp(values.only))
  await sweep(folder, types, trials, seed)
  console.log(
    [`\n${trials.wrongs.length} of ${trials.count} trials went wrong.`, ...trials.wrongs].join('\n'),
  )
  if (trials.wrongs.length > 0 || trials.count === 0) return 1
  rmSync(folder, { recursive: true })
  return 0
}

process.exitCode = await main()
