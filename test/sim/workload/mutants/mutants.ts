import { ARCHIVE_MUTANTS } from './archive.ts'
import { COMBINATION_MUTANTS } from './combinations.ts'
import { COMPACTION_MUTANTS } from './compaction.ts'
import { CONDITION_MUTANTS } from './conditions.ts'
import { COPY_MUTANTS } from './copies.ts'
import { END_MUTANTS } from './ends.ts'
import { KEY_MUTANTS } from './keys.ts'
import { SCHEDULE_MUTANTS } from './schedules.ts'
import { STANDBY_MUTANTS } from './standby.ts'
import { TRANSACTION_MUTANTS } from './transactions.ts'

export const MUTANTS = [
  ...ARCHIVE_MUTANTS,
  ...COMBINATION_MUTANTS,
  ...COMPACTION_MUTANTS,
  ...CONDITION_MUTANTS,
  ...COPY_MUTANTS,
  ...END_MUTANTS,
  ...KEY_MUTANTS,
  ...SCHEDULE_MUTANTS,
  ...STANDBY_MUTANTS,
  ...TRANSACTION_MUTANTS,
]
