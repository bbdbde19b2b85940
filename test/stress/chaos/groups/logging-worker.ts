import { setTimeout as pause } from 'node:timers/promises'
import { showPlace, type Place } from '../../../support/history/observed-log.ts'
import { call, json } from '../../../system/api.ts'

const RETRY_MS = 50

/**
 * Works in a group over HTTP, and parks some records. It notes when it first got each record, and when a broker confirmed its
 * outcome. Records are `partition@offset`.
 */
export class LoggingWorker {
  readonly group: string
  readonly receivedAtMs = new Map<string, number>()
  readonly doneAtMs = new Map<string, number>()
  readonly parkedAtMs = new Map<string, number>()
  readonly #running: Promise<void>
  #isStopping = false

  constructor(urls: readonly string[], topic: string, group: string) {
    this.group = group
    this.#running = this.#run(urls, `/v1/topics/${topic}/groups/${group}`)
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#running
  }

  async #run(urls: readonly string[], path: string): Promise<void> {
    for (let turn = 0; !this.#isStopping; turn++)
      await this.#work(urls[turn % urls.length]!, path).catch(() => pause(RETRY_MS))
  }

  async #work(url: string, path: string): Promise<void> {
    const fetched = await call(url, `${path}/fetch?wait=200ms&limit=50`, { method: 'POST' })
    const { delivery, records } = fetched.body as { delivery?: string; records: readonly Place[] }
    if (fetched.status !== 200) throw new Error(`The fetch got ${fetched.status}.`)
    if (delivery === undefined) return
    // In an ordered group, a failure gives the later records back.
    const failedAt = records.findIndex(({ offset }) => offset % 20 === 5)
    const ids = (failedAt < 0 ? records : records.slice(0, failedAt + 1)).map(showPlace)
    for (const id of ids) if (!this.receivedAtMs.has(id)) this.receivedAtMs.set(id, performance.now())
    const parked = failedAt < 0 ? undefined : ids.pop()
    const failed = parked === undefined ? [] : [{ record: parked, park: true }]
    const settlement = { delivery, done: ids, failed, rest: 'released', delayMs: 0 }
    const { status, body } = await call(url, `${path}/settle`, json('POST', settlement))
    if (status !== 200 || (body['lost'] as string[]).length > 0) return
    for (const id of ids) this.doneAtMs.set(id, performance.now())
    if (parked !== undefined) this.parkedAtMs.set(parked, performance.now())
  }
}
