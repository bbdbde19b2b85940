import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import type { Random } from '../../support/random.ts'

/** A kind of file in a data folder. Every kind is damaged equally often, regardless of its size. */
export interface Kind {
  readonly name: string
  /** Relative to the data folder. */
  readonly folder: string
  readonly pattern: RegExp
  /**
   * Damage it only after a clean shutdown. After a kill, a truncated log looks like one whose last writes never happened
   * (docs/explanation/guarantees.md). The chaos test's power cuts and the damage sweep change its bytes after a crash.
   */
  readonly needsStop: boolean
}

function kind(name: string, folder: string, pattern: RegExp, needsStop = false): Kind {
  return { name, folder, pattern, needsStop }
}

/** Omits LevelDB's LOCK, which is empty, and its LOG, which no program reads. */
export const KINDS: readonly Kind[] = [
  kind('journal/*.ldb', 'journal', /\.ldb$/),
  kind('journal/*.log', 'journal', /\.log$/, true),
  kind('journal/MANIFEST', 'journal', /^MANIFEST-/),
  kind('journal/CURRENT', 'journal', /^CURRENT$/),
  kind('index/*.ldb', 'index', /\.ldb$/),
  kind('index/*.log', 'index', /\.log$/),
  kind('index/MANIFEST', 'index', /^MANIFEST-/),
  kind('index/CURRENT', 'index', /^CURRENT$/),
  kind('store.json', '', /^store\.json$/),
  kind('other *.json', '', /^((clean|seen|replaces)\.json|outsider\.json)$/),
]

/** Flips one bit in a file of this kind. Returns a description, or undefined if there is no such file. */
export function flipIn(dataFolder: string, kind: Kind, random: Random): string | undefined {
  const file = pickFile(dataFolder, kind, random)
  if (file === undefined) return undefined
  const path = join(dataFolder, file)
  const bytes = readFileSync(path)
  const at = random.integer(bytes.length)
  const bit = random.integer(8)
  bytes[at] = bytes[at]! ^ (1 << bit)
  writeFileSync(path, bytes)
  return `${file} bit ${bit} of byte ${at} of ${bytes.length}`
}

/** Truncates a file of this kind. Returns a description, or undefined if there is no such file. */
export function truncateIn(dataFolder: string, kind: Kind, random: Random): string | undefined {
  const file = pickFile(dataFolder, kind, random)
  if (file === undefined) return undefined
  const path = join(dataFolder, file)
  const { size } = statSync(path)
  const length = random.integer(size)
  truncateSync(path, length)
  return `${file} cut to ${length} of ${size} bytes`
}

function pickFile(dataFolder: string, { folder, pattern }: Kind, random: Random): string | undefined {
  const place = join(dataFolder, folder)
  if (!existsSync(place)) return undefined
  const names = readdirSync(place).filter(
    (name) => pattern.test(name) && statSync(join(place, name)).size > 0,
  )
  return names.length === 0 ? undefined : join(folder, random.pick(names))
}

/** Maximum number of bit flips per fault. */
const FLIPS_MAX = 3

/** All damage that tests do to a stopped broker's data folder. Each function returns a description of what it did. */
export const FILE_DAMAGES = {
  'flip-bits': (folder: string, random: Random): string =>
    Array.from({ length: 1 + random.integer(FLIPS_MAX) }, () => damageAny(folder, random, flipIn)).join(', '),
  'truncate-file': (folder: string, random: Random): string => damageAny(folder, random, truncateIn),
  'wipe-disk': wipe,
}
export type FileDamage = keyof typeof FILE_DAMAGES

function wipe(folder: string): string {
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
  mkdirSync(folder)
  return 'wiped'
}

/** Damages a file of a random kind, or of the next kind that has a file. */
function damageAny(folder: string, random: Random, how: typeof flipIn): string {
  const isClean = existsSync(join(folder, 'clean.json'))
  const possible = KINDS.filter(({ needsStop }) => isClean || !needsStop)
  const first = random.integer(possible.length)
  for (let step = 0; step < possible.length; step++) {
    const done = how(folder, possible[(first + step) % possible.length]!, random)
    if (done !== undefined) return done
  }
  return 'nothing there to damage'
}
