import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { setImmediate as nextTurn } from 'node:timers/promises'
import zlib from 'node:zlib'
import type { EventQueue } from '../../support/event-queue.ts'
import type { Random } from '../../support/random.ts'
import { WALL_START_MS } from '../harness/machine.ts'
import { replaced } from '../harness/mutant.ts'

class VirtualTimer {
  isActive = true

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

/**
 * Gives this whole process the time and the randomness of a simulation. So the gateways, the client library and the backup
 * commands run unchanged, although they take no clock. Returns the function that ends it.
 */
export function virtualizeProcess(queue: EventQueue, random: Random): () => Promise<void> {
  const immediates = new Set<() => void>()
  const start =
    (isRepeated: boolean) =>
    (run: (...given: unknown[]) => void, delayMs = 0, ...given: unknown[]) => {
      const timer = new VirtualTimer()
      const fire = (): void => {
        if (!timer.isActive) return
        if (isRepeated) queue.after(delayMs, fire)
        run(...given)
      }
      queue.after(delayMs >= 1 && delayMs < 2 ** 31 ? delayMs : 1, fire)
      return timer
    }
  const soon = (run: () => void): void => {
    const fire = (): void => void (immediates.delete(fire) && run())
    immediates.add(fire)
    queue.after(0, fire)
  }
  const clear = (original: (timer: never) => void) => (timer: unknown) =>
    timer instanceof VirtualTimer ? void (timer.isActive = false) : original(timer as never)
  const wallMs = (): number => WALL_START_MS + Math.floor(queue.nowMs)
  const fill = (bytes: Uint8Array) => (
    bytes.forEach((_, index) => (bytes[index] = random.integer(256))),
    bytes
  )
  const hex = (count: number): string => Buffer.from(fill(new Uint8Array(count))).toString('hex')
  // The thread pool would finish at a moment that no seed decides.
  const inThisThread =
    (convert: (input: Buffer, options: object) => Buffer) =>
    (input: Buffer, options: object, done: (error: null, output: Buffer) => void) =>
      done(null, convert(input, options))
  const set = (owner: object, name: string, value: unknown) =>
    replaced(owner as Record<string, unknown>, name, () => value)

  const restores = [
    set(globalThis, 'setTimeout', start(false)),
    set(globalThis, 'setInterval', start(true)),
    set(globalThis, 'setImmediate', soon),
    set(globalThis, 'clearTimeout', clear(clearTimeout)),
    set(globalThis, 'clearInterval', clear(clearInterval)),
    set(performance, 'now', () => queue.nowMs),
    set(Date, 'now', wallMs),
    set(
      globalThis,
      'Date',
      new Proxy(Date, {
        construct: (Real, given, target) =>
          Reflect.construct(Real, given.length > 0 ? given : [wallMs()], target),
      }),
    ),
    set(Math, 'random', () => random.next()),
    set(globalThis.crypto, 'getRandomValues', fill),
    set(crypto, 'randomBytes', (count: number) => fill(Buffer.alloc(count))),
    set(crypto, 'randomInt', (below: number) => random.integer(below)),
    set(crypto, 'randomUUID', () => [4, 2, 2, 2, 6].map(hex).join('-')),
    set(zlib, 'gzip', inThisThread(zlib.gzipSync)),
    set(zlib, 'gunzip', inThisThread(zlib.gunzipSync)),
  ]
  syncBuiltinESMExports()
  return async () => {
    // A scheduler that all brokers of a process share would otherwise wait forever for its next turn.
    do {
      for (const fire of immediates) fire()
      await nextTurn()
    } while (immediates.size > 0)
    for (const restore of restores.reverse()) restore()
    syncBuiltinESMExports()
  }
}
