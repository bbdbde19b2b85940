import { Bucket } from '../archive/bucket.ts'
import { benchOptions } from '../support/options.ts'
import { measurePromotion } from './promotion.ts'
import { measureRate } from './rate.ts'
import { measureReads } from './reads.ts'

/**
 * What a standby costs (docs/guides/second-region.md). Without a switch, it runs all three parts:
 *
 * `npm run bench -- standby --rate [--rounds 3 --backups 2]`: the source's rate, with this many backups in each round
 * `npm run bench -- standby --reads [--minutes 10]`: the bytes that backups read
 * `npm run bench -- standby --promotion [--promotions 6 --mib 24]`: a promotion with this much history, and with ten times as much
 */
const { counts, switches } = benchOptions({ rounds: 3, backups: 2, minutes: 10, promotions: 6, mib: 24 }, [
  'rate',
  'reads',
  'promotion',
])
const BUCKET_DELAY_MS = 50

const isAll = !Object.values(switches).includes(true)
const bucket = await Bucket.start(BUCKET_DELAY_MS)
if (isAll || switches.rate) for (const batchRecords of [1, 100]) await measureRate(batchRecords, counts)
if (isAll || switches.reads) await measureReads(bucket, counts.minutes)
if (isAll || switches.promotion) await measurePromotion(counts.promotions, counts.mib)
