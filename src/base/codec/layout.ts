import { invariant } from '../invariant.ts'
import { asBuffer, ByteReader, ByteWriter, MalformedBytesError } from './bytes.ts'

/** The binary form of a value. One definition gives both the writer and the reader. Numbers are big-endian. */
export interface Layout<Value> {
  readonly write: (writer: ByteWriter, value: Value) => void
  /** Leaves any following bytes unread. Throws `MalformedBytesError`. */
  readonly read: (reader: ByteReader) => Value
}

/** A layout for every field, so the compiler notices one that is forgotten. */
export type FieldLayouts<Value> = { readonly [Name in keyof Value]-?: Layout<Value[Name]> }

export const u8: Layout<number> = { write: (to, value) => to.u8(value), read: (from) => from.u8() }
export const u16: Layout<number> = { write: (to, value) => to.u16(value), read: (from) => from.u16() }
export const u32: Layout<number> = { write: (to, value) => to.u32(value), read: (from) => from.u32() }
/** Limited to safe integers. */
export const u64: Layout<number> = { write: (to, value) => to.u64(value), read: (from) => from.u64() }
export const bool: Layout<boolean> = {
  write: (to, value) => to.boolean(value),
  read: (from) => from.boolean(),
}
/** UTF-8 after a one-byte length. */
export const shortText: Layout<string> = {
  write: (to, value) => to.shortText(value),
  read: (from) => from.shortText(),
}
/** All bytes up to the end. The reader returns a view. */
export const remainingBytes: Layout<Uint8Array> = {
  write: (to, value) => to.bytes(value),
  read: (from) => from.rest(),
}

/** Bytes with a length prefix. The reader returns a view. */
export function sizedBytes(length: Layout<number>): Layout<Uint8Array> {
  return {
    write(writer, value) {
      length.write(writer, value.length)
      writer.bytes(value)
    },
    read: (reader) => reader.bytes(length.read(reader)),
  }
}

/** A field of exactly `byteLength` bytes, which is decoded to a string. */
export function fixedText(byteLength: number, encoding: 'hex' | 'latin1'): Layout<string> {
  return {
    write(writer, value) {
      invariant(writer.text(value, encoding) === byteLength, 'A fixed text has its length.', value)
    },
    read: (reader) => reader.text(byteLength, encoding),
  }
}

/** A value that takes no bytes, because the context implies it. */
export function implied<const Value>(value: Value): Layout<Value> {
  return { write: () => {}, read: () => value }
}

/** An enum, encoded as one byte with the index of the value in `choices`. Never reorder the choices. */
export function oneOf<const Choice>(choices: readonly Choice[]): Layout<Choice> {
  return mapped(
    ranged(u8, 0, choices.length - 1),
    (choice) => choices.indexOf(choice),
    (index) => choices[index]!,
  )
}

/** An object, encoded as its fields in the order in which they are listed. */
export function struct<Value>(fields: FieldLayouts<Value>): Layout<Value> {
  const names = Object.keys(fields) as (keyof Value)[]
  const layouts = names.map((name) => fields[name] as Layout<Value[keyof Value]>)
  return {
    write(writer, value) {
      for (let at = 0; at < names.length; at++) layouts[at]!.write(writer, value[names[at]!])
    },
    read(reader) {
      const value = {} as Value
      for (let at = 0; at < names.length; at++) value[names[at]!] = layouts[at]!.read(reader)
      return value
    },
  }
}

/** A list, prefixed with the number of its items. */
export function listOf<Item>(count: Layout<number>, item: Layout<Item>): Layout<readonly Item[]> {
  return {
    write(writer, items) {
      count.write(writer, items.length)
      for (const each of items) item.write(writer, each)
    },
    read: (reader) => reader.list(count.read(reader), item.read),
  }
}

/** Items up to the end, without a count. */
export function repeated<Item>(item: Layout<Item>): Layout<readonly Item[]> {
  return {
    write(writer, items) {
      for (const each of items) item.write(writer, each)
    },
    read(reader) {
      const items: Item[] = []
      while (reader.remaining > 0) items.push(item.read(reader))
      return items
    },
  }
}

/** A value after a byte that says whether it is present. */
export function optional<Value>(layout: Layout<Value>): Layout<Value | undefined> {
  return {
    write(writer, value) {
      writer.boolean(value !== undefined)
      if (value !== undefined) layout.write(writer, value)
    },
    read: (reader) => (reader.boolean() ? layout.read(reader) : undefined),
  }
}

/** A last field that takes no bytes if it is undefined. This is also the way to add a field to a message. */
export function trailing<Value>(layout: Layout<Value>): Layout<Value | undefined> {
  return {
    write(writer, value) {
      if (value !== undefined) layout.write(writer, value)
    },
    read: (reader) => (reader.remaining > 0 ? layout.read(reader) : undefined),
  }
}

/** Converts a value between its form in memory and the form that is encoded. */
export function mapped<Value, Raw>(
  layout: Layout<Raw>,
  toRaw: (value: Value) => Raw,
  fromRaw: (raw: Raw) => Value,
): Layout<Value> {
  return {
    write: (writer, value) => layout.write(writer, toRaw(value)),
    read: (reader) => fromRaw(layout.read(reader)),
  }
}

/** Adds validation to a layout. An invalid value is a bug when written, and malformed input when read. `rule` is the error's text. */
export function checked<Raw, Value extends Raw = Raw>(
  layout: Layout<Raw>,
  isValid: (value: Raw) => boolean,
  rule: string,
): Layout<Value> {
  return {
    write(writer, value) {
      invariant(isValid(value), rule)
      layout.write(writer, value)
    },
    read(reader) {
      const value = layout.read(reader)
      if (!isValid(value)) throw new MalformedBytesError(`The data breaks a rule: ${rule}`)
      return value as Value
    },
  }
}

/** A number that must be between `min` and `max`, both inclusive. */
export function ranged<Value extends number = number>(
  layout: Layout<number>,
  min: number,
  max: number,
): Layout<Value> {
  return checked(layout, (value) => value >= min && value <= max, `A number is from ${min} to ${max}.`)
}

/** Casts a layout to a branded type, such as `Slot`. Nothing is checked, so every value that it can decode must be valid. */
export function branded<Value extends number | string>(
  layout: Layout<Value extends number ? number : string>,
): Layout<Value> {
  return layout as unknown as Layout<Value>
}

const SCRATCH_BYTES = 4_096
/** A reusable buffer for encoding, so that most values cost one allocation of their exact size. Undefined while it is in use. */
let idleScratch: Buffer | undefined

/** The value's bytes, after `prefixBytes` bytes that the caller must fill. */
export function toBytes<Value>(layout: Layout<Value>, value: Value, prefixBytes = 0): Buffer {
  const scratch = idleScratch ?? Buffer.allocUnsafeSlow(SCRATCH_BYTES)
  idleScratch = undefined
  const writer = new ByteWriter(scratch, prefixBytes)
  layout.write(writer, value)
  idleScratch = scratch
  return writer.copy()
}

/** Reads the bytes from `start` on. Throws `MalformedBytesError` if they are invalid or some are left over. */
export function fromBytes<Value>(layout: Layout<Value>, bytes: Uint8Array, start = 0): Value {
  const reader = new ByteReader(asBuffer(bytes), start)
  const value = layout.read(reader)
  if (reader.remaining !== 0)
    throw new MalformedBytesError(`The data has ${reader.remaining} trailing bytes.`)
  return value
}
