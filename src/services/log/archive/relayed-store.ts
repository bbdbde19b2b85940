import { z } from 'zod'
import { hasCode } from '../../../base/errors.ts'
import { CONTROLLER_GROUP, type BrokerId } from '../../../base/ids.ts'
import type { ObjectStore, StoredFile } from '../../../base/object-store/store.ts'
import { isCallFailure, type CallTable } from '../../../replication/routing/call-table.ts'
import { withStartDeadline } from '../../../replication/routing/call.ts'
import { archiveUnavailable } from '../port/archive.ts'

const TIMEOUT_MS = 60_000
const NO_BYTES = new Uint8Array()

const HEAD = z.object({
  method: z.enum(['put', 'get', 'list', 'remove']),
  name: z.string().refine((name) => !name.split(/[/\\]/).includes('..')),
  range: z.object({ position: z.int().nonnegative(), bytes: z.int().nonnegative() }).optional(),
  timeoutMs: z.number(),
})

type Request = z.infer<typeof HEAD> & { readonly bytes?: Uint8Array<ArrayBuffer> }
type Reply = Buffer | StoredFile[] | void

/** Runs another broker's request for this file or folder at this broker's own target. */
type Serve = (name: string, request: (store: ObjectStore) => Promise<Reply>) => Promise<Reply>

/** Lets brokers use each other's targets (DESIGN.md#a-broker-without-its-target). The function returns that of a broker. */
export function relayedStores(calls: CallTable, serve: Serve): (broker: BrokerId) => ObjectStore {
  const call = withStartDeadline(
    calls.define<Request, Reply>({
      name: 'archive-request',
      effect: ({ method }) => (method === 'put' || method === 'remove' ? 'idempotent' : 'read-only'),
      request: {
        encode: ({ bytes = NO_BYTES, ...head }) => [head, bytes],
        decode: (head, bytes) => ({ ...HEAD.parse(head), bytes: Buffer.from(bytes) }),
      },
      reply: {
        encode: (reply) => (reply instanceof Uint8Array ? ['bytes', reply] : [reply]),
        decode: (head, bytes) => (head === 'bytes' ? Buffer.from(bytes) : (head as Reply)),
      },
      run: ({ method, name, range, bytes = NO_BYTES, timeoutMs }) =>
        serve(name, (store) => {
          if (method === 'put') return store.put(name, bytes, timeoutMs)
          return method === 'get' ? store.get(name, range, timeoutMs) : store[method](name)
        }),
    }),
  )
  return (broker) => {
    const ask = async <Result extends Reply>(request: Omit<Request, 'timeoutMs'>, limitMs = TIMEOUT_MS) => {
      // The request may start just before this broker gives it up, and must still end within its limit.
      const timeoutMs = Math.ceil(limitMs / 2)
      try {
        const context = { group: CONTROLLER_GROUP, timeoutMs }
        return (await calls.at(broker, call, { ...request, timeoutMs }, context)) as Result
      } catch (error) {
        if (!isCallFailure(error) || hasCode(error, 'archive-unavailable')) throw error
        const detail = `This broker cannot use its archive target, and broker ${broker} has not passed the request on.`
        throw archiveUnavailable(detail, undefined, error)
      }
    }
    return {
      target: `The target of broker ${broker}`,
      put: (name, bytes, timeoutMs) => ask<void>({ method: 'put', name, bytes }, timeoutMs),
      get: (name, range, timeoutMs) => ask<Buffer | undefined>({ method: 'get', name, range }, timeoutMs),
      list: (name) => ask<StoredFile[]>({ method: 'list', name }),
      remove: (name) => ask<void>({ method: 'remove', name }),
      keepsVersions: async () => undefined,
    }
  }
}
