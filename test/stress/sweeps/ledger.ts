import assert from 'node:assert/strict'
import { call } from '../../system/api.ts'

const REQUEST_MS_MAX = 4_000

interface Page {
  readonly records: readonly { readonly offset: number; readonly text: string }[]
  readonly nextOffset: number
  readonly highWatermark: number
}

/** The receipts for a topic with one partition. */
export class Ledger {
  readonly topic: string
  readonly #receipts: (readonly [offset: number, text: string])[] = []

  constructor(topic: string) {
    this.topic = topic
  }

  /** Each trial continues its own copy. */
  copy(): Ledger {
    const copy = new Ledger(this.topic)
    copy.#receipts.push(...this.#receipts)
    return copy
  }

  /** Stores a record with a new key, and rejects unless it gets a receipt. */
  async append(url: string, bytes = 100): Promise<void> {
    const key = crypto.randomUUID()
    const text = key.padEnd(bytes, '.')
    this.#receipts.push([await this.store(url, key, text), text])
  }

  /** Stores a record that `check` does not require, and returns its offset. */
  async store(url: string, key: string, text: string): Promise<number> {
    const { offset } = await this.#call(url, `records?key=${key}`, { method: 'POST', body: text })
    return Number(offset)
  }

  /** Rejects unless the broker serves each record at the offset of its receipt. Returns all that it serves, by offset. */
  async check(url: string): Promise<ReadonlyMap<number, string>> {
    const served = new Map<number, string>()
    for (let from = 'earliest'; ;) {
      const page = (await this.#call(
        url,
        `partitions/0/records?consistency=linearizable&from=${from}`,
      )) as unknown as Page
      for (const { offset, text } of page.records) served.set(offset, text)
      if (page.nextOffset >= page.highWatermark) break
      assert.notEqual(String(page.nextOffset), from, `A read at ${url} makes no progress at offset ${from}.`)
      from = String(page.nextOffset)
    }
    const lost = this.#receipts
      .filter(([offset, text]) => served.get(offset) !== text)
      .map(([offset]) => offset)
    assert.ok(lost.length === 0, `${url} has lost the acknowledged records at offsets ${lost.join(', ')}.`)
    return served
  }

  async #call(url: string, path: string, request: RequestInit = {}): Promise<Record<string, unknown>> {
    const signal = AbortSignal.timeout(REQUEST_MS_MAX)
    const { status, body } = await call(url, `/v1/topics/${this.topic}/${path}`, { ...request, signal })
    assert.ok(status < 300, `${url} answered ${status}: ${String(body['detail'])}`)
    return body
  }
}
