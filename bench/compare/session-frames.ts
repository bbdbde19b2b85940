import { clientMessage } from '../support/frame-socket.ts'

/** The part of the binary session protocol (docs/reference/sessions.md) that the load generators need. */
export const BINARY_SUBPROTOCOL = 'synod.v1.bin'

const LENGTH_BYTES = 4

/** Encodes a client frame, which can be sent repeatedly. */
export function sessionFrame(header: unknown, values: readonly Buffer[] = []): Buffer {
  const text = Buffer.from(JSON.stringify(header))
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(text.length)
  return clientMessage(Buffer.concat([length, text, ...values]))
}

export function headerOf(payload: Buffer): { readonly type: string; readonly id?: string } {
  const end = LENGTH_BYTES + payload.readUInt32BE(0)
  return JSON.parse(payload.toString('utf8', LENGTH_BYTES, end)) as { readonly type: string }
}

export function valueBytesOf(payload: Buffer): number {
  return payload.length - LENGTH_BYTES - payload.readUInt32BE(0)
}
