import { escapeLineSeparators } from '../../base/json-line.ts'
import { recordText } from '../process/text.ts'
import { codeOf } from '../process/errors.ts'
import { recordLine } from './command-input.ts'
import { runWorker, type WorkerOptions } from './group-worker.ts'
import { WorkerOutput } from './worker-output.ts'
import { WorkerStop } from './worker-stop.ts'

/** Prints this process's share of a group's records, and acknowledges each one after it has been written. */
export async function tailGroup(topic: string, options: WorkerOptions): Promise<void> {
  const stop = new WorkerStop()
  const output = new WorkerOutput(stop)
  stop.listen()
  await runWorker(topic, { ...options, signal: stop.signal }, output, async (records) => {
    for (const record of records) {
      const line = recordLine(record)
      const isWritten = await output.out.write(
        `${escapeLineSeparators(options.json === true ? line : recordText(line))}\n`,
      )
      if (!isWritten) record.release({ delayMs: 0 })
    }
  })
  await output.close()
  // `synod tail … | head` is not an error.
  if (stop.trouble !== undefined && codeOf(stop.trouble.cause) !== 'EPIPE') throw stop.trouble
}
