import type { Duplex } from 'node:stream'
import { divertInput, type ReceiveInput } from '../../base/listener/node-internals.ts'

/** One read has up to 64 KiB, which can be thousands of interim responses. Node's parser would handle all, even after `destroy`. */
const SLICE_BYTES = 1_024

const allowances = new WeakMap<Duplex, { bytes: number }>()

/**
 * Lets the receiver send this many more bytes, and closes the connection if it sends more. Node limits only a head: not the blank
 * lines before it, the number of heads, or what arrives while the connection is idle.
 */
export function allowIncoming(socket: Duplex, bytes: number): void {
  const known = allowances.get(socket)
  if (known !== undefined) return void (known.bytes = bytes)
  const allowance = { bytes }
  allowances.set(socket, allowance)
  const push: ReceiveInput = divertInput(socket, (chunk) => {
    if (chunk === null) return push(null)
    let wantsMore = false
    for (let at = 0; at < chunk.length && !socket.destroyed; at += SLICE_BYTES) {
      const slice = chunk.subarray(at, at + SLICE_BYTES)
      allowance.bytes -= slice.length
      if (allowance.bytes >= 0) wantsMore = push(slice)
      else socket.destroy(new Error('The receiver sends too much before its response.'))
    }
    return wantsMore
  })
}
