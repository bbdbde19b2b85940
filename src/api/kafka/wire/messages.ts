import { asBuffer } from '../../../base/codec/bytes.ts'
import { structCodec, type WireCodec } from './codec.ts'
import { WireReader, WireWriter } from './cursors.ts'
import { LAYOUTS } from './generated/layouts.ts'
import type { Messages } from './generated/types.ts'
import { includesVersion } from './layout.ts'

export type ApiName = keyof Messages
export type Side = 'request' | 'response'

/** A message as it was read. An int64 is a number, a uuid has 32 hex digits, and bytes are a view into the frame. */
export type Decoded<Name extends ApiName, Of extends Side> = Messages[Name][Of]

/** A message to encode, in which omitted fields get their defaults. Bytes may be a list of buffers, and must not change afterwards. */
export type Sparse<Value> = Value extends Buffer
  ? Uint8Array | readonly Uint8Array[]
  : Value extends readonly (infer Element)[]
    ? readonly Sparse<Element>[]
    : Value extends object
      ? { readonly [Key in keyof Value]?: Sparse<Value[Key]> | undefined }
      : Value

export type Request<Name extends ApiName> = Decoded<Name, 'request'>
export type Response<Name extends ApiName> = Sparse<Decoded<Name, 'response'>>

export interface FrameHead {
  readonly key: number
  readonly version: number
  readonly correlationId: number
  readonly clientId: string | null
}

const PLAIN = { version: 0, isFlexible: false }
const HEADS = {
  request: structCodec(
    [
      ['key', 'int16', 0, 0],
      ['version', 'int16', 0, 0],
      ['correlationId', 'int32', 0, 0],
      ['clientId', 'string', 0, 0, { nullable: [0, 0] }],
    ],
    PLAIN,
  ),
  response: structCodec([['correlationId', 'int32', 0, 0]], PLAIN),
}
const HEAD_TAGS = structCodec([], { version: 0, isFlexible: true })

/** Encodes and decodes one version of a Kafka request or response. */
export class MessageCodec<Name extends ApiName, Of extends Side> {
  static readonly #made = new Map<string, MessageCodec<ApiName, Side>>()
  readonly body: WireCodec
  readonly #side: Side
  readonly #hasHeadTags: boolean

  /** Returns the codec, which is built on first use. `version` must be one that the API supports. */
  static of<Name extends ApiName, Of extends Side>(name: Name, side: Of, version: number) {
    const id = `${name} ${side} ${version}`
    if (!this.#made.has(id)) this.#made.set(id, new MessageCodec(name, side, version))
    return this.#made.get(id) as unknown as MessageCodec<Name, Of>
  }

  private constructor(name: Name, side: Of, version: number) {
    const isFlexible = version >= LAYOUTS[name].flexibleFrom
    this.body = structCodec(LAYOUTS[name][side], { version, isFlexible })
    this.#side = side
    // The ApiVersions response header never has tagged fields, because clients must parse it before they know the broker's versions.
    this.#hasHeadTags = isFlexible && !(name === 'ApiVersions' && side === 'response')
  }

  /** Decodes the message after its fixed header fields. Trailing bytes are ignored, because librdkafka sends some. */
  read(reader: WireReader): Decoded<Name, Of> {
    if (this.#hasHeadTags) HEAD_TAGS.read(reader)
    return this.body.read(reader) as Decoded<Name, Of>
  }

  /** Returns the chunks of a whole frame, which begins with its length. */
  write(head: Partial<FrameHead>, message: Sparse<Decoded<Name, Of>>): Uint8Array[] {
    const writer = new WireWriter()
    writer.reserve(4)
    HEADS[this.#side].write(writer, head)
    if (this.#hasHeadTags) HEAD_TAGS.write(writer, {})
    this.body.write(writer, message)
    const chunks = writer.end()
    asBuffer(chunks[0]!).writeInt32BE(writer.length - 4)
    return chunks
  }
}

/** Reads a request's header (API key, version, correlation id and client id), which follows the length prefix. */
export function readFrameHead(reader: WireReader): FrameHead {
  return HEADS.request.read(reader) as unknown as FrameHead
}

/**
 * Decodes a request; the result's `request` is undefined for an unknown version. Gives up early, returning undefined, if there are more
 * than `giveUpAbove` array elements. Throws MalformedBytesError for invalid bytes or more than `elementsMax` elements.
 */
export function decodeRequest(frame: Buffer, name: ApiName, elementsMax: number, giveUpAbove = elementsMax) {
  const reader = new WireReader(frame, Math.min(elementsMax, giveUpAbove))
  const { version } = readFrameHead(reader)
  try {
    const isKnown = includesVersion(LAYOUTS[name].versions, version)
    const request = isKnown ? MessageCodec.of(name, 'request', version).read(reader) : undefined
    return { request, elementCount: reader.elementCount }
  } catch (error) {
    if (giveUpAbove < elementsMax && reader.elementCount > giveUpAbove) return undefined
    throw error
  }
}
