import { unquoted, walkFields } from './fields.ts'
import { folded } from './fold.ts'
import { RECORD_STEPS_MAX, FilterSteps } from './steps.ts'

/** The parts of a record that a filter reads. A broker's stored record has this shape. A key or header that is not UTF-8 comes as bytes. */
export interface FilteredRecord {
  readonly key?: string | Uint8Array | undefined
  readonly headers: readonly (readonly [name: string, value: string | Uint8Array | null])[]
  readonly value: Uint8Array
}

const BINARY_BYTE_STEPS = 16
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** A record's key, headers and value as searchable text. Each is decoded when a filter term first needs it. */
export class Searchable {
  /** The work that filters have done on this record. */
  readonly steps = new FilterSteps(RECORD_STEPS_MAX)
  readonly #record: FilteredRecord
  #keys: readonly string[] | undefined
  #headers: readonly (readonly [name: string, value: string])[] | undefined
  #value: string | undefined
  #visibleTexts: readonly string[] | undefined
  #wholeTexts: readonly string[] | undefined

  constructor(record: FilteredRecord) {
    this.#record = record
  }

  get keys(): readonly string[] {
    const { key } = this.#record
    return (this.#keys ??= key === undefined ? [] : this.#readings(key))
  }

  get headers(): readonly (readonly [name: string, value: string])[] {
    return (this.#headers ??= this.#record.headers.flatMap(([name, value]) =>
      this.#readings(value ?? '').map((text) => [name, text] as const),
    ))
  }

  /** The value as text, whatever its format: many producers send JSON as text, and Protobuf and Avro hold their strings as they are. */
  get value(): string {
    if (this.#value === undefined) this.steps.takeNative(4 * this.#record.value.length)
    return (this.#value ??= decoder.decode(this.#record.value))
  }

  /** The record's key, value and headers as text, normalized for comparison (no case or accents). */
  texts(keepsInvisible: boolean): readonly string[] {
    return keepsInvisible
      ? (this.#wholeTexts ??= this.#fold(true))
      : (this.#visibleTexts ??= this.#fold(false))
  }

  #fold(keepsInvisible: boolean): string[] {
    const { steps, value } = this
    const texts = [...this.keys, value, ...this.headers.flat()].map((text) =>
      folded(text, keepsInvisible, steps),
    )
    const add = (text: string): false => {
      steps.take(32)
      texts.push(folded(text, keepsInvisible, steps))
      return false
    }
    // Also search the unescaped JSON strings, because a producer may have written ü as \u00fc, and / as \/.
    if (value.includes('\\'))
      walkFields(
        value,
        false,
        {
          enter: (_, name) => add(name),
          visit: (_, source) => source[0] === '"' && add(unquoted(source, steps)),
        },
        steps,
      )
    return texts
  }

  /** The searchable texts of a field. Bytes have two: their decoded text, and the base64 that the API shows. */
  #readings(field: string | Uint8Array): string[] {
    if (typeof field === 'string') return [field]
    this.steps.take(BINARY_BYTE_STEPS * field.length)
    return [decoder.decode(field), btoa(Array.from(field, (byte) => String.fromCharCode(byte)).join(''))]
  }
}
