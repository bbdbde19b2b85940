import { runCommand } from '../harness/command.ts'
import { COMPACTION_MUTANTS } from './mutants.ts'
import { runCompaction } from './run-compaction.ts'

process.exitCode = await runCommand('npm run sim -- compaction', runCompaction, COMPACTION_MUTANTS)
