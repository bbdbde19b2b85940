import type { Clock, Timer } from './clock.ts'

interface Waiter<Value> {
  readonly resolve: (value: Value) => void
  readonly reject: (error: Error) => void
  timer: Timer | undefined
  unlisten: (() => void) | undefined
}

export interface Timeout {
  readonly clock: Pick<Clock, 'later'>
  readonly ms: number
  error(): Error
}

interface Limits {
  /** Once `max` callers are waiting, further ones are rejected with `error()`. */
  readonly total?: { readonly max: number; error(): Error }
  /** Once this many callers wait for one key, further callers of `next` are woken only by their timeout. */
  readonly wakeMax?: number
}

/** Callers that wait for an event, by key: an offset, a slot, a group, or the token of a request. */
export class Waiters<Key, Value = void> {
  readonly #byKey = new Map<Key, Set<Waiter<Value>>>()
  readonly #limits: Limits
  #count = 0

  constructor(limits: Limits = {}) {
    this.#limits = limits
  }

  get count(): number {
    return this.#count
  }

  get isFull(): boolean {
    return this.#count >= (this.#limits.total?.max ?? Infinity)
  }

  /** Waits until the key is woken or rejected. A timeout rejects with `timeout.error()`. */
  wait(key: Key, timeout?: Timeout): Promise<Value> {
    return new Promise((resolve, reject) => {
      const waiter = this.#add(key, resolve, reject)
      waiter.timer = timeout?.clock.later(() => this.#remove(key, waiter).reject(timeout.error()), timeout.ms)
    })
  }

  /** Like `wait`, but a timeout or an abort also resolves. The caller then checks its condition again. */
  next(
    this: Waiters<Key>,
    key: Key,
    waitMs: number,
    clock: Pick<Clock, 'later'>,
    signal?: AbortSignal,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return resolve()
      const isCrowded = (this.#byKey.get(key)?.size ?? 0) >= (this.#limits.wakeMax ?? Infinity)
      if (isCrowded) return void clock.later(resolve, waitMs)
      const waiter = this.#add(key, resolve, reject)
      const end = () => this.#remove(key, waiter).resolve()
      waiter.timer = clock.later(end, waitMs)
      if (signal === undefined) return
      signal.addEventListener('abort', end)
      waiter.unlisten = () => signal.removeEventListener('abort', end)
    })
  }

  wake(key: Key, value: Value): void {
    const waiters = this.#byKey.get(key)
    if (waiters !== undefined) for (const waiter of waiters) this.#remove(key, waiter).resolve(value)
  }

  /** Wakes all keys up to and including `last`. */
  wakeThrough(this: Waiters<number>, last: number): void {
    for (const key of this.#byKey.keys()) if (key <= last) this.wake(key)
  }

  reject(key: Key, error: Error): void {
    for (const waiter of this.#byKey.get(key) ?? []) this.#remove(key, waiter).reject(error)
  }

  rejectAll(error: Error): void {
    for (const key of this.#byKey.keys()) this.reject(key, error)
  }

  #add(key: Key, resolve: (value: Value) => void, reject: (error: Error) => void): Waiter<Value> {
    if (this.isFull) throw this.#limits.total!.error()
    const waiter = { resolve, reject, timer: undefined, unlisten: undefined }
    let waiters = this.#byKey.get(key)
    if (waiters === undefined) this.#byKey.set(key, (waiters = new Set()))
    waiters.add(waiter)
    this.#count++
    return waiter
  }

  #remove(key: Key, waiter: Waiter<Value>): Waiter<Value> {
    waiter.timer?.cancel()
    waiter.unlisten?.()
    const waiters = this.#byKey.get(key)
    if (waiters?.delete(waiter)) this.#count--
    if (waiters?.size === 0) this.#byKey.delete(key)
    return waiter
  }
}
