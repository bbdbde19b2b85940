// The parts of a data folder's files. A random position would hardly ever hit the small ones, such as the length of a log's last record.
// This module reads LevelDB's formats by itself, so that a mistake in the broker's parser cannot hide a region.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Random } from '../../support/random.ts'

type Ranges = Record<string, readonly [from: number, below: number]>

export interface Region {
  /** Relative to the data folder. */
  readonly file: string
  readonly name: string
  readonly from: number
  readonly below: number
}

const LOG_BLOCK_BYTES = 32 * 1024
const LOG_HEADER_BYTES = 7
const TABLE_FOOTER_BYTES = 48
const TABLE_MAGIC_BYTES = 8
const SECTOR_BYTES = 512
/** Omits LevelDB's LOCK and LOG, which hold no data, and whatever has been set aside. */
const DATA_FILE = /^(?:[\w-]+\.json|(?:journal|index|keys)\/(?:CURRENT|MANIFEST-\d+|\d+\.(?:log|ldb)))$/

/** Each of these changes the bytes that it is given. */
const DAMAGES = {
  'a flipped bit': (bytes: Buffer, random: Random) => {
    bytes[random.integer(bytes.length)]! ^= 1 << random.integer(8)
  },
  garbage: (bytes: Buffer, random: Random) => {
    for (let at = 0; at < Math.min(bytes.length, SECTOR_BYTES); at++) bytes[at]! ^= 1 + random.integer(255)
  },
}
export type RegionDamage = keyof typeof DAMAGES
export const REGION_DAMAGES = Object.keys(DAMAGES) as readonly RegionDamage[]

/** The regions of the newest file of each kind. */
export function regionsIn(dataFolder: string): Region[] {
  if (!existsSync(dataFolder)) return []
  const files = readdirSync(dataFolder, { recursive: true, encoding: 'utf8' })
    .filter((file) => DATA_FILE.test(file) && statSync(join(dataFolder, file)).size > 0)
    .sort()
  const newest = new Map(files.map((file) => [file.replace(/\d+/, ''), file]))
  return [...newest.values()].flatMap((file) =>
    Object.entries(rangesOf(file, readFileSync(join(dataFolder, file))))
      .map(([name, [from, below]]) => ({ file, name, from, below }))
      .filter(({ from, below }) => from >= 0 && from < below),
  )
}

/** Returns a description of the damage. */
export function damageRegion(
  dataFolder: string,
  region: Region,
  damage: RegionDamage,
  random: Random,
): string {
  const { file, name, from, below } = region
  const bytes = readFileSync(join(dataFolder, file))
  DAMAGES[damage](bytes.subarray(from, below), random)
  writeFileSync(join(dataFolder, file), bytes)
  return `${damage} in ${file}, ${name} (bytes ${from} to ${below} of ${bytes.length})`
}

/** Damages a random region, and returns a description. It prefers the journal's log, which has a broker's only copy of its latest votes. */
export function damageAnyRegion(dataFolder: string, random: Random): string {
  const all = regionsIn(dataFolder)
  if (all.length === 0) return 'nothing there to damage'
  const ofLog = all.filter(({ file }) => /^journal.*log$/.test(file))
  const region = random.pick(ofLog.length > 0 && random.chance(2 / 3) ? ofLog : all)
  return damageRegion(dataFolder, region, random.pick(REGION_DAMAGES), random)
}

function rangesOf(file: string, bytes: Buffer): Ranges {
  if (/\.log$|MANIFEST/.test(file)) return rangesOfLog(bytes)
  if (file.endsWith('.ldb')) return rangesOfTable(bytes)
  return { content: [0, bytes.length - 2], end: [bytes.length - 2, bytes.length] }
}

/** A record, or its fragment in one block, is: checksum u32 · length u16 · type u8 · data. */
function rangesOfLog(bytes: Buffer): Ranges {
  const records: [at: number, end: number][] = []
  for (let at = 0; at + LOG_HEADER_BYTES <= bytes.length;) {
    const end = at + LOG_HEADER_BYTES + bytes.readUInt16LE(at + 4)
    if (end > bytes.length || bytes[at + 6] === 0) break
    records.push([at, end])
    const left = LOG_BLOCK_BYTES - (end % LOG_BLOCK_BYTES)
    at = left < LOG_HEADER_BYTES ? end + left : end
  }
  // Where two of these are the same record, the later name counts.
  const chosen = new Map([
    [records.at(-5), 'a recent record'],
    [records.findLast(([at]) => at % LOG_BLOCK_BYTES === 0), "the last block's first record"],
    [records[0], 'the first record'],
    [records.at(-1), 'the last record'],
  ])
  const lastSector = Math.floor((bytes.length - 1) / SECTOR_BYTES) * SECTOR_BYTES
  const ranges: Ranges = {
    'the last sector': [lastSector, bytes.length],
    'the sector before the last': [lastSector - SECTOR_BYTES, lastSector],
  }
  for (const [record, name] of chosen) {
    if (record === undefined) continue
    const [at, end] = record
    ranges[`checksum of ${name}`] = [at, at + 4]
    ranges[`length of ${name}`] = [at + 4, at + 6]
    ranges[`type of ${name}`] = [at + 6, at + LOG_HEADER_BYTES]
    ranges[`data of ${name}`] = [at + LOG_HEADER_BYTES, end]
    ranges[`all of ${name}`] = [at, end]
  }
  return ranges
}

/** A table is: data blocks · filter · metaindex · index · footer. The footer begins with the offset and size of the two indexes. */
function rangesOfTable(bytes: Buffer): Ranges {
  const footer = bytes.length - TABLE_FOOTER_BYTES
  let at = footer
  const varint = (): number => {
    const byte = bytes[at++] ?? 0
    return byte < 128 ? byte : byte - 128 + 128 * varint()
  }
  const [metaindex, , index] = [varint(), varint(), varint(), varint()]
  const filterName = bytes.indexOf('BloomFilter2', Math.min(metaindex, bytes.length))
  // A power cut can leave an unfinished table.
  if (filterName < 0 || index >= footer) return { content: [0, bytes.length] }
  const handlesEnd = at
  at = filterName + 'BloomFilter2'.length
  const filter = Math.min(varint(), metaindex)
  return {
    'first key': [0, 16],
    'data blocks': [Math.floor(filter / 2), filter],
    'end of the last data block': [filter - 13, filter],
    filter: [filter, metaindex],
    metaindex: [metaindex, index],
    index: [index, footer],
    footer: [footer, handlesEnd],
    'magic number': [bytes.length - TABLE_MAGIC_BYTES, bytes.length],
  }
}
