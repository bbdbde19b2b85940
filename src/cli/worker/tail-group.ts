import type { GroupRecord } from '../../../clients/typescript/src/client.ts'
import { onOneLine } from '../../types/json-line.ts'
import { recordText } from '../commands/record-text.ts'
import { EXIT } from '../exit-codes.ts'
import type { Output } from '../output.ts'
import { stopRequest } from '../signals.ts'
import { runWorker, type WorkerOptions } from './group-worker.ts'

/** Prints this process's share of a group's records, and acknowledges each one after it has been written. */
export async function tailGroup(topic: string, options: WorkerOptions, output: Output): Promise<void> {
  const stop = new AbortController()
  void stopRequest(() => process.exit(EXIT.interrupted)).then(() => stop.abort())
  await runWorker(topic, { ...options, signal: stop.signal }, output, async (record) => {
    const line = recordLine(record)
    if (await output.deliver(options.json === true ? line : recordText(line))) return
    stop.abort()
    record.release()
  })
}

/** Uses the source of a JSON value, because parsing has rounded its long numbers. */
function recordLine(record: GroupRecord): string {
  const line = JSON.stringify({ ...record, value: undefined, signal: undefined })
  if (record.value === undefined) return line
  return `${line.slice(0, -1)},"value":${onOneLine(new TextDecoder().decode(record.rawValue()))}}`
}
