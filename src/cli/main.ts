#!/usr/bin/env node
import { runProgram } from './commands/program.ts'
import { processOutput } from './process/output.ts'
import { ignoreReloadSignals, keepDebuggerClosed, stopWithNpx } from './process/signals.ts'
import { stackWithSourceLines } from './process/stack-traces.ts'

const args = process.argv.slice(2)
/** These commands keep running when their output cannot be written. */
const isServer = args[0] === 'dev' || args[0] === 'serve'

Error.prepareStackTrace = stackWithSourceLines
keepDebuggerClosed()
stopWithNpx()
if (isServer) ignoreReloadSignals()
process.exitCode = await runProgram(args, processOutput(isServer))
// Exit explicitly: an open standard input or a keep-alive connection would keep the process running.
if (process.stdout.writableLength === 0) process.exit()
process.stdout.once('drain', () => process.exit())
