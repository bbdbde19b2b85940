import { whyNotReady } from './until-ready.ts'
import { poll, type Watch } from './watch.ts'

export interface SlowStartOptions {
  /** By broker id. */
  readonly urls: ReadonlyMap<string, string>
  /** Report nothing for this long, because every start takes a moment. */
  readonly afterMs: number
  readonly everyMs: number
  readonly report: (sentence: string) => void
}

/**
 * Reports why brokers are not ready, once per reason. There is no timeout: replaying a large log or waiting for peers
 * can take long.
 */
export function watchSlowStart({ urls, afterMs, everyMs, report }: SlowStartOptions): Watch {
  const reported = new Map<string, string>()
  const probe = () => Promise.all([...urls].map(async ([id, url]) => ({ id, why: await whyNotReady(url) })))
  return poll({ afterMs, everyMs }, probe, (answers) => {
    for (const { id, why } of answers) {
      if (why === undefined || reported.get(id) === why) continue
      reported.set(id, why)
      report(`Broker ${id} is not ready yet: ${why}`)
    }
  })
}
