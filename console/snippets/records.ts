import { decoded, given, headerOf, type Call } from './call.ts'

/** Text, or bytes that are not UTF-8. */
export type Data = string | Uint8Array

/** The record and options of a `produceRecord` HTTP call, as the client libraries take them. */
export interface Produced {
  readonly topic: string
  readonly value: Data
  readonly contentType: string
  readonly key: Data | undefined
  readonly partition: number | undefined
  readonly headers: readonly (readonly [name: string, value: Data])[]
  readonly idempotencyKey: string | undefined
  readonly isAcksAll: boolean
}

const HEADER_PREFIX = /^record-header-/i

export function producedBy(call: Call): Produced {
  const { key, keyBase64, partition, acks } = call.query ?? {}
  const value = decoded(call.body ?? '')
  const named = given(call.headers).filter(([name]) => HEADER_PREFIX.test(name))
  const listed = [...(headerOf(call, 'record-headers-base64') ?? '').matchAll(/([^,\s=]+)=([^,\s]*)/g)]
  return {
    topic: String(call.params?.topic),
    value,
    contentType: headerOf(call, 'content-type') ?? impliedType(value),
    key: keyBase64 === undefined ? key?.toString() : decoded(bytesOf(String(keyBase64))),
    partition: partition === undefined ? undefined : Number(partition),
    headers: [
      ...named.map(([name, text]) => [name.replace(HEADER_PREFIX, ''), text] as const),
      ...listed.map(([, name = '', base64 = '']) => [name, decoded(bytesOf(base64))] as const),
    ],
    idempotencyKey: headerOf(call, 'idempotency-key'),
    isAcksAll: acks === 'all',
  }
}

/** A content type for an untyped value, as the clients always send one. Readers get JSON, text or bytes just as they would without. */
function impliedType(value: Data): string {
  if (typeof value !== 'string') return 'application/octet-stream'
  try {
    if (/^\s*[[{]/.test(value) && JSON.parse(value) !== undefined) return 'application/json'
  } catch {
    // The value only looks like JSON, so treat it as text.
  }
  return 'text/plain; charset=utf-8'
}

function bytesOf(base64: string): Uint8Array {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
}
