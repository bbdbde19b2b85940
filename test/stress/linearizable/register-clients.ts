import { randomUUID } from 'node:crypto'
import type { Random } from '../../support/random.ts'
import { ask, type Client } from './client.ts'
import type { History, Observation } from './history.ts'

const ATTEMPTS_MAX = 5

export interface RegisterOptions {
  readonly urls: readonly string[]
  readonly topic: string
  readonly keys: number
  readonly random: Random
}

/** The value of a key, which is unique, and its ETag. A key without a value has the id ''. */
interface Seen {
  readonly id: string
  readonly etag?: string | undefined
}

/** Clients that read a key linearizably, and then set or delete it, mostly on the condition that it has not changed. */
export class RegisterClients {
  readonly #history: History
  readonly #options: RegisterOptions
  #isOver = false

  constructor(history: History, options: RegisterOptions) {
    this.#history = history
    this.#options = options
  }

  stop(): void {
    this.#isOver = true
  }

  async run(client: Client): Promise<void> {
    const { random, keys } = this.#options
    while (!this.#isOver) {
      const key = `key-${random.integer(keys)}`
      const seen = await this.#read(client, key)
      await client.rest()
      if (seen !== undefined) await this.#write(client, key, random.chance(0.85) ? seen : undefined)
    }
  }

  async #read(client: Client, key: string): Promise<Seen | undefined> {
    const callNs = this.#history.nowNs()
    const answer = await ask(`${this.#urlOf(key)}?consistency=linearizable`, {})
    if (answer === 'unknown' || (answer.status !== 200 && answer.body['code'] !== 'key-not-found'))
      return undefined
    const id = answer.status === 200 ? String(answer.body['id']) : ''
    const observation = { action: 'get', outcome: 'found', id } as const
    this.#history.add(key, client.next(observation), callNs, observation)
    return { id, etag: answer.etag }
  }

  /** All attempts are one operation, because they have one Idempotency-Key. */
  async #write(client: Client, key: string, seen: Seen | undefined): Promise<void> {
    const id = this.#options.random.chance(0.15) ? '' : randomUUID()
    const condition = seen && (seen.etag === undefined ? { 'if-none-match': '*' } : { 'if-match': seen.etag })
    const headers = { ...condition, 'idempotency-key': randomUUID(), 'content-type': 'application/json' }
    const request =
      id === '' ? { method: 'DELETE', headers } : { method: 'PUT', headers, body: JSON.stringify({ id }) }
    const callNs = this.#history.nowNs()
    let outcome: Observation['outcome'] | undefined
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const answer = await ask(this.#urlOf(key), request)
      if (answer === 'unknown' || answer.body['sideEffects'] === 'possible') outcome = 'unknown'
      else if (answer.status === 200 || answer.status === 201) outcome = 'done'
      // An ETag never returns, but a key can lose its value again, and let a late first attempt in.
      else if (answer.status === 412 && (outcome === undefined || seen?.etag !== undefined))
        outcome = 'changed'
      if (outcome !== 'unknown') break
      await client.rest()
    }
    if (outcome === undefined) return
    const observation = { action: 'set', outcome, id, ...(seen && { expected: seen.id }) } as const
    this.#history.add(key, client.next(observation), callNs, observation)
  }

  #urlOf(key: string): string {
    const { random, urls, topic } = this.#options
    return `${random.pick(urls)}/v1/topics/${topic}/values/${key}`
  }
}
