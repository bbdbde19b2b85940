// Compiles the field layout of a Kafka message into functions that read and write one version of it.
import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import { WireWriter, type WireReader } from './cursors.ts'
import { includesVersion, type WireField, type FieldType, type Primitive } from './layout.ts'

export interface WireCodec<Value = unknown> {
  /** The type's empty value, which an absent field gets if it declares no default. */
  readonly zero: Value
  read(reader: WireReader): Value
  write(writer: WireWriter, value: Value): void
}

export interface Dialect {
  readonly version: number
  readonly isFlexible: boolean
}

type Struct = Record<string, unknown>

/** The uuid that stands for none. */
export const NO_UUID = '0'.repeat(32)
const STRING_BYTES_MAX = 32_767
const MESSAGE_BYTES_MAX = 256 * 1024

function fixed<Value>(
  size: number,
  zero: Value,
  read: (bytes: Buffer, at: number) => Value,
  write: (bytes: Buffer, value: Value, at: number) => unknown,
): WireCodec<Value> {
  return {
    zero,
    read: (reader) => read(reader.bytes, reader.take(size)),
    write(writer, value) {
      const at = writer.reserve(size)
      write(writer.bytes, value, at)
    },
  }
}

function numeric(
  size: number,
  name: 'Int8' | 'Int16BE' | 'UInt16BE' | 'Int32BE' | 'DoubleBE',
): WireCodec<number> {
  const { [`read${name}`]: read, [`write${name}`]: write } = Buffer.prototype as Record<string, Function>
  return fixed(
    size,
    0,
    (bytes, at) => read!.call(bytes, at) as number,
    (bytes, value, at) => write!.call(bytes, value, at),
  )
}

/** Writes a number as an int64, exactly up to 2^53. Clients' "no limit", 2^63−1, is rounded up on reading, so it is restored here. */
function writeInt64(bytes: Buffer, value: number, at: number): void {
  if (value >= 2 ** 63) bytes.writeBigInt64BE(2n ** 63n - 1n, at)
  else bytes.writeUInt32BE(value >>> 0, bytes.writeInt32BE(Math.floor(value / 2 ** 32), at))
}

const FIXED = {
  bool: fixed<boolean>(
    1,
    false,
    (bytes, at) => bytes[at] !== 0,
    (bytes, value, at) => (bytes[at] = Number(value)),
  ),
  int8: numeric(1, 'Int8'),
  int16: numeric(2, 'Int16BE'),
  uint16: numeric(2, 'UInt16BE'),
  int32: numeric(4, 'Int32BE'),
  int64: fixed(8, 0, (bytes, at) => bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4), writeInt64),
  float64: numeric(8, 'DoubleBE'),
  uuid: fixed(
    16,
    NO_UUID,
    (bytes, at) => bytes.toString('hex', at, at + 16),
    (bytes, value, at) => bytes.fill(0, at, at + 16).write(value, at, 16, 'hex'),
  ),
} satisfies Partial<Record<Primitive, WireCodec>>

const COMPACT_LENGTH: WireCodec<number> = {
  zero: 0,
  read: (reader) => reader.uvarint() - 1,
  write: (writer, length) => writer.uvarint(length + 1),
}

/** Encodes and decodes the content after the length prefix of a string, of bytes or of an array. */
interface Content<Value> {
  readonly zero: Value
  lengthOf(value: Value): number
  read(reader: WireReader, length: number): Value
  write(writer: WireWriter, value: Value, length: number): void
}

const STRING: Content<string> = {
  zero: '',
  lengthOf: (text) => Buffer.byteLength(text),
  read(reader, length) {
    const start = reader.take(length)
    const text = length > STRING_BYTES_MAX ? undefined : reader.bytes.toString('utf8', start, reader.at)
    // Check the decoded size too, because responses echo names, and each invalid byte becomes a three-byte replacement character.
    if (text === undefined || (length > STRING_BYTES_MAX / 3 && Buffer.byteLength(text) > STRING_BYTES_MAX))
      throw new MalformedBytesError('A string is too long.')
    return text
  },
  write(writer, text, length) {
    const at = writer.reserve(length)
    writer.bytes.write(text, at)
  },
}

const BYTES: Content<Uint8Array | readonly Uint8Array[]> = {
  zero: Buffer.alloc(0),
  lengthOf: (bytes) =>
    bytes instanceof Uint8Array ? bytes.length : bytes.reduce((sum, { length }) => sum + length, 0),
  read: (reader, length) => reader.bytes.subarray(reader.take(length), reader.at),
  write(writer, bytes) {
    if (bytes instanceof Uint8Array) writer.put(bytes)
    else for (const part of bytes) writer.put(part)
  },
}

function arrayOf(element: WireCodec): Content<readonly unknown[]> {
  return {
    zero: Object.freeze([]),
    lengthOf: (list) => list.length,
    read(reader, length) {
      const list = []
      for (let left = reader.count(length); left > 0; left--) list.push(element.read(reader))
      return list
    },
    write(writer, list) {
      for (const value of list) element.write(writer, value)
    },
  }
}

/** The codec of a length-prefixed value. Length −1 means null; where null is not allowed, it is written as an empty value. */
function sized<Value>(lengths: WireCodec<number>, isNullable: boolean, content: Content<Value>) {
  return {
    zero: content.zero,
    read(reader) {
      const length = lengths.read(reader)
      if (length >= 0) return content.read(reader, length)
      if (isNullable) return null
      throw new MalformedBytesError('A field is null that must not be.')
    },
    write(writer, value) {
      if (value === null) return lengths.write(writer, isNullable ? -1 : 0)
      const length = content.lengthOf(value)
      lengths.write(writer, length)
      content.write(writer, value, length)
    },
  } satisfies WireCodec<Value | null>
}

function nullable(struct: WireCodec<Struct>): WireCodec<Struct | null> {
  return {
    zero: struct.zero,
    read: (reader) => (FIXED.int8.read(reader) < 0 ? null : struct.read(reader)),
    write(writer, value) {
      FIXED.int8.write(writer, value === null ? -1 : 1)
      if (value !== null) struct.write(writer, value)
    },
  }
}

/** Caps the total size of a response's error messages, which could repeat for 65,000 items. Later items get only their error code. */
function rationed(message: WireCodec): WireCodec {
  return {
    ...message,
    write(writer, text) {
      const start = writer.length
      message.write(writer, writer.messageBytes < MESSAGE_BYTES_MAX ? text : null)
      writer.messageBytes += writer.length - start
    },
  }
}

function codecOf(type: FieldType, dialect: Dialect, isNullable: boolean): WireCodec {
  const lengths = dialect.isFlexible ? COMPACT_LENGTH : type === 'string' ? FIXED.int16 : FIXED.int32
  if (type === 'string') return sized(lengths, isNullable, STRING)
  if (type === 'bytes') return sized(lengths, isNullable, BYTES)
  if (typeof type === 'string') return FIXED[type]
  if ('of' in type) return sized(lengths, isNullable, arrayOf(codecOf(type.of, dialect, false)))
  return isNullable ? nullable(structCodec(type, dialect)) : structCodec(type, dialect)
}

/** The codec of one version of a struct. Fields that it lacks are read as defaults and not written, so one handler fits all versions. */
export function structCodec(layout: readonly WireField[], dialect: Dialect): WireCodec<Struct> {
  const { version, isFlexible } = dialect
  const fields = layout.map(([name, type, first, last, more = {}]) => {
    const whole = codecOf(type, dialect, includesVersion(more.nullable ?? [0, -1], version))
    const codec = name === 'errorMessage' ? rationed(whole) : whole
    const fallback = 'default' in more ? more.default : codec.zero
    return { name, codec, fallback, tag: more.tag, isPresent: includesVersion([first, last], version) }
  })
  const zero = Object.fromEntries(fields.map(({ name, fallback }) => [name, fallback]))
  const plain = fields.filter(({ isPresent, tag }) => isPresent && tag === undefined)
  const tagged = fields.filter(({ isPresent, tag }) => isPresent && tag !== undefined)
  tagged.sort((a, b) => a.tag! - b.tag!)
  return {
    zero,
    read(reader) {
      const value = { ...zero }
      for (const { name, codec } of plain) value[name] = codec.read(reader)
      for (let left = isFlexible ? reader.count(reader.uvarint()) : 0; left > 0; left--) {
        const tag = reader.uvarint()
        const field = tagged.find((each) => each.tag === tag)
        const length = reader.uvarint()
        const end = reader.at + length
        if (field === undefined) reader.take(length)
        else value[field.name] = field.codec.read(reader)
        if (reader.at !== end) throw new MalformedBytesError('A tagged field has the wrong length.')
      }
      return value
    },
    write(writer, value) {
      for (const { name, codec, fallback } of plain)
        codec.write(writer, value[name] === undefined ? fallback : value[name])
      if (!isFlexible) return
      const given = tagged.filter(
        ({ name, fallback }) => value[name] !== undefined && value[name] !== fallback,
      )
      writer.uvarint(given.length)
      for (const { name, codec, tag } of given) {
        const inner = new WireWriter()
        codec.write(inner, value[name])
        writer.uvarint(tag!)
        writer.uvarint(inner.length)
        for (const chunk of inner.end()) writer.put(chunk)
      }
    },
  }
}
