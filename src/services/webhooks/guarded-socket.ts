import type { Duplex } from 'node:stream'

/** Node's HTTP parser is fed this much at a time. It would parse thousands of 1xx responses in a 64 KiB read, even after `destroy`. */
const SLICE_BYTES = 1_024

const allowances = new WeakMap<Duplex, { bytes: number }>()

/**
 * Lets the receiver send this many more bytes, and closes the connection if it sends more. Node limits only the size of one header block:
 * not the blank lines before it, the number of such blocks, or what arrives while the connection is idle.
 */
export function allowIncoming(socket: Duplex, bytes: number): void {
  const known = allowances.get(socket)
  if (known !== undefined) return void (known.bytes = bytes)
  const allowance = { bytes }
  allowances.set(socket, allowance)
  // A stream with a `readable` listener emits `data` only for what `read` returns, so the parser gets only these slices.
  socket.on('readable', () => {
    while (!socket.destroyed) {
      const byteCount = Math.min(socket.readableLength, SLICE_BYTES)
      allowance.bytes -= byteCount
      if (allowance.bytes < 0) socket.destroy(new Error('The receiver sends too much before its response.'))
      // Reading from the empty stream asks for more bytes, or lets the stream end.
      else if (socket.read(byteCount) === null) return
    }
  })
}
