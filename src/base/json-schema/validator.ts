// Compiles a JSON Schema with ajv, and adds what ajv lacks for hostile input: limits on the compiler's work, and a count of steps in
// the code that it generates. The build makes one file of this module, so it must share no state with others.
import { _, Ajv2020, MissingRefError, type ErrorObject, type KeywordCxt, type Name } from 'ajv/dist/2020.js'
import { cutShort } from '../display/words.ts'
import { FilterSteps, TooManySteps } from '../filter/steps.ts'
import { isJsonObject } from '../json.ts'
import type { ConfigProblem, JsonObject } from '../settings.ts'
import { mismatchOf, SHOWN_LENGTH_MAX, type Compiled, type Validator } from './mismatch.ts'
import { compilePattern } from './pattern.ts'

const DRAFT = 'https://json-schema.org/draft/2020-12/schema'
/** A part is a keyword or a subschema. The time and the memory of the compiler grow with their number. */
const PARTS_MAX = 3_000
/** This many pieces of a pattern count as a part. */
const PIECES_PER_PART = 8
/** The generated code repeats the path of a subschema for each of its errors. */
const PATH_CHARACTERS_MAX = 500
/** The longest address of a subschema, without its fragment. Some steps of parsing one take quadratic time. */
const ID_BYTES_MAX = 200
/** Parsing this many characters of addresses counts as a part. Each address costs some more. */
const URI_COST = { perPart: 1_000, each: 100 }
/** Where ajv looks for `$id`s and anchors: in every object but data, in these lists, and in these maps of names to subschemas. */
const SEARCHED = {
  data: ['const', 'default'],
  lists: ['items', 'allOf', 'anyOf', 'oneOf'],
  maps: ['$defs', 'definitions', 'properties', 'patternProperties', 'dependencies'],
}
/** The steps that the check of a value may take. Ordinary values need about one for each byte. */
const STEPS_PER_VALUE = 20_000
const STEPS_PER_BYTE = 16
/** These need a record of what other keywords have seen, whose cost the steps do not cover. */
const UNSUPPORTED =
  'unevaluatedProperties unevaluatedItems $dynamicRef $dynamicAnchor $recursiveRef $recursiveAnchor'
const KEY_LOOPS = 'additionalProperties patternProperties propertyNames minProperties maxProperties'.split(
  ' ',
)
/** V8 keeps an object with more keys as a hash table, which it sorts for each loop over them. */
const FAST_KEYS_MAX = 127

const OPTIONS = { strict: false, logger: false, validateFormats: false, code: { optimize: false } } as const
let metaChecker: Ajv2020 | undefined

/** Gets each keyword that checks nothing because it is unknown, and all the known ones. */
type OnUnknown = (keyword: string, known: readonly string[]) => void

/** Compiles a schema that a topic is to get, or says why it is refused. */
export function compileNewSchema(
  given: JsonObject,
  onUnknown?: OnUnknown,
): {
  readonly partCount: number
  readonly validator?: Validator
  readonly problem?: ConfigProblem
} {
  // Check what the replicas will store: JSON turns a number such as 1e999 into null.
  const schema = JSON.parse(JSON.stringify(given)) as JsonObject
  const fault = specificationFault(schema)
  const compiled = fault === undefined ? compileSchema(schema, onUnknown) : { partCount: 0, fault }
  const { partCount } = compiled
  if (!('fault' in compiled)) return { partCount, validator: compiled }
  const hint = 'Use a JSON Schema of draft 2020-12. /docs/schemas lists what is not supported.'
  return {
    partCount,
    problem: { field: 'schema', detail: `The schema is refused, because ${compiled.fault}.`, hint },
  }
}

/** Checks a new schema against the specification. `compileSchema` relies on that only for its messages. */
export function specificationFault(schema: JsonObject): string | undefined {
  const { $schema = DRAFT } = schema
  if ($schema !== DRAFT && $schema !== `${DRAFT}#`) return `its $schema is not ${DRAFT}`
  metaChecker ??= new Ajv2020(OPTIONS)
  if (metaChecker.validate(DRAFT, schema)) return undefined
  const { pointer, detail } = mismatchOf(metaChecker.errors![0]!)
  return `${pointer} ${detail}`
}

/** Never throws. */
export function compileSchema(schema: JsonObject, onUnknown?: OnUnknown): Compiled {
  const compiler = new Compiler()
  try {
    const check = compiler.compile(schema, onUnknown)
    return { partCount: compiler.partCount, check }
  } catch (error) {
    return { partCount: compiler.partCount, fault: faultOf(error) }
  }
}

/** Whether a text matches a pattern of JSON Schema. Throws an Error if the pattern is invalid or not supported. */
export function fitsPattern(source: string, text: string): boolean {
  return compilePattern(source, () => {})(text, new FilterSteps())
}

function faultOf(error: unknown): string {
  if (error instanceof MissingRefError)
    return `the $ref '${cutShort(error.missingRef, SHOWN_LENGTH_MAX)}' is not in the schema`
  if (error instanceof RangeError) return 'it is nested too deeply, or a $ref leads only to itself'
  return cutShort((error as Error).message.split('\n')[0]!, SHOWN_LENGTH_MAX)
}

/** What the generated code calls while it checks one value. */
class Work {
  steps = new FilterSteps()
  /** Large objects are counted only once. */
  readonly #keyCounts = new WeakMap<object, number>()

  take(count: number): void {
    this.steps.take(count)
  }

  takeKeys(object: object, loopCount: number): void {
    const known = this.#keyCounts.get(object)
    const count = known ?? Object.keys(object).length
    if (count > FAST_KEYS_MAX) this.#keyCounts.set(object, count)
    this.steps.take(count * (Number(known === undefined) + loopCount) * (count > FAST_KEYS_MAX ? 24 : 1))
  }

  /** A text that equal values share. ajv compares values pair by pair, which takes quadratic time for `uniqueItems`. */
  identityOf(value: unknown): string {
    let text: string
    if (Array.isArray(value)) text = `[${value.map((item) => this.identityOf(item)).join()}]`
    else if (isJsonObject(value)) {
      this.takeKeys(value, 1)
      const member = (name: string) => `${JSON.stringify(name)}:${this.identityOf(value[name])}`
      text = `{${Object.keys(value).sort().map(member).join()}}`
    } else text = typeof value === 'string' ? JSON.stringify(value) : String(value)
    this.steps.take(16 + (text.length >> 2))
    return text
  }

  isUnique(items: unknown[]): boolean {
    this.steps.take(8 * items.length)
    return new Set(items.map((item) => this.identityOf(item))).size === items.length
  }

  /** Allows for the rounding of decimal fractions, so that 19.99 is a multiple of 0.01. */
  isMultiple(value: number, factor: number): boolean {
    if (Number.isInteger(factor)) return value % factor === 0
    const quotient = value / factor
    return Math.abs(quotient - Math.round(quotient)) <= 2 * Number.EPSILON * Math.abs(quotient)
  }

  /** Of the errors of two alternatives, the one that more likely belongs to the alternative that the producer meant. */
  closer(best: ErrorObject | undefined, error: Partial<ErrorObject>): ErrorObject | undefined {
    // Inside `not` and `if`, errors are empty.
    if (error.params === undefined) return best
    const found = (error.params['closest'] ?? error) as ErrorObject
    return best === undefined || closeness(found) > closeness(best) ? found : best
  }
}

/** A wrong constant or type usually selects another alternative. Otherwise, the deeper error has matched more. */
function closeness({ keyword, instancePath }: ErrorObject): number {
  return keyword === 'const' ? -1 : 2 * instancePath.length + Number(keyword !== 'type')
}

type Generate = (cxt: KeywordCxt, ruleType?: string) => void

class Compiler {
  partCount = 0
  readonly #work = new Work()
  readonly #patterns = new Map<string, { test(text: string): boolean; toString(): string }>()
  /** For each `anyOf` and `oneOf`, the variable that holds the error of its closest alternative. */
  readonly #closest = new Map<object, Name>()

  compile(schema: JsonObject, onUnknown: OnUnknown | undefined): Validator['check'] {
    if (schema['$async'] !== undefined) throw new Error('$async is not supported')
    this.#survey(schema, '#')
    const validate = this.#newAjv(JSON.stringify(schema), onUnknown).compile(schema)
    this.#closest.clear()
    const work = this.#work
    const referred = Object.values(validate.schemaEnv.refs) as { validate?: { errors?: unknown } }[]
    const functions = [validate, ...referred.flatMap((each) => each.validate ?? [])]
    return (value, byteCount) => {
      const stepsMax = STEPS_PER_VALUE + STEPS_PER_BYTE * byteCount
      const steps = (work.steps = new FilterSteps(stepsMax))
      try {
        steps.take(functions.length)
        const mismatch = validate(value) ? undefined : mismatchOf(validate.errors![0]!)
        return { mismatch, stepCount: steps.count }
      } catch (error) {
        if (!(error instanceof TooManySteps || error instanceof RangeError)) throw error
        const detail = 'takes too much work to check, or is nested too deeply'
        return { mismatch: { pointer: '', code: 'cost', detail }, stepCount: stepsMax }
      } finally {
        // Each function keeps its last errors, and with them keys of the value, of any length.
        for (const each of functions) each.errors = null
      }
    }
  }

  /** Limits the paths that ajv collects before any keyword is counted. A table of thousands of long ones takes quadratic time. */
  #survey(part: unknown, path: string): void {
    if (!isJsonObject(part)) return
    this.#grow(0, path)
    for (const [name, value] of Object.entries(part)) {
      if (SEARCHED.data.includes(name) || typeof value !== 'object' || value === null) continue
      if (!(Array.isArray(value) ? SEARCHED.lists : SEARCHED.maps).includes(name))
        this.#survey(value, `${path}/${name}`)
      else for (const [key, each] of Object.entries(value)) this.#survey(each, `${path}/${name}/${key}`)
    }
  }

  /** Pays for each address that ajv works on. It follows a chain of `$ref`s again for each `$ref` that leads into the chain. */
  #watchUris(ajv: Ajv2020): void {
    const uris = ajv.opts.uriResolver
    const paid = (uri: string): string => {
      if (Buffer.byteLength(uri.split('#', 1)[0]!) > ID_BYTES_MAX)
        throw new Error(`an $id in it has more than ${ID_BYTES_MAX} bytes, counting those around it`)
      this.#grow((URI_COST.each + uri.length) / URI_COST.perPart, '')
      return uri
    }
    ajv.opts.uriResolver = {
      parse: (uri) => uris.parse(paid(uri)),
      resolve: (base, uri) => uris.resolve(paid(base), paid(uri)),
      serialize: (parts) => uris.serialize(parts),
    }
  }

  #newAjv(text: string, onUnknown: OnUnknown | undefined): Ajv2020 {
    const warn = (message: unknown): void => {
      const keyword = /unknown keyword: "(.*)"/s.exec(String(message))?.[1]
      if (keyword !== undefined) onUnknown?.(keyword, Object.keys(ajv.RULES.keywords))
    }
    const regExp = Object.assign((source: string) => this.#patternOf(source), { code: 'pattern' })
    const ajv: Ajv2020 = new Ajv2020({
      ...OPTIONS,
      code: { ...OPTIONS.code, regExp },
      ...(onUnknown && { strictSchema: 'log', logger: { log: warn, warn, error: warn } }),
      meta: false,
      validateSchema: false,
      inlineRefs: false,
      // It is slower, and matters only for names that every object inherits, such as `constructor`.
      ownProperties: Object.getOwnPropertyNames(Object.prototype).some((name) => text.includes(`"${name}"`)),
    })
    ajv.opts.unevaluated = ajv.opts.dynamicRef = false
    this.#watchUris(ajv)
    const definitionOf = (keyword: string) => ajv.getKeyword(keyword) as { keyword: string; code?: Generate }
    // zod writes `id` as an annotation. With `properties` first, an alternative of another kind fails at its constant.
    const properties = { ...definitionOf('properties'), before: 'maxProperties' }
    ajv
      .removeKeyword('id')
      .removeKeyword('properties')
      .addKeyword(properties as never)
    Object.assign(definitionOf('uniqueItems'), { error: { message: 'must not have duplicate items' } })
    definitionOf('nullable').code = () => {
      throw new Error('nullable belongs to OpenAPI 3.0. Add "null" to the types instead')
    }
    for (const keyword of Object.keys(ajv.RULES.all)) {
      const definition = definitionOf(keyword)
      const { code } = definition
      if (code !== undefined) definition.code = (cxt, ruleType) => this.#generate(cxt, code, ruleType)
    }
    return ajv
  }

  /** Generates the code of one keyword, after code that pays for it. */
  #generate(cxt: KeywordCxt, generate: Generate, ruleType: string | undefined): void {
    const { keyword, gen, data, it } = cxt
    const schema: unknown = cxt.schema
    if (UNSUPPORTED.split(' ').includes(keyword)) throw new Error(`${keyword} is not supported`)
    const work = gen.scopeValue('obj', { ref: this.#work })
    if (keyword === 'enum' || keyword === 'const') return this.#generateOneOfValues(cxt)
    // ajv would silently leave this name out.
    if (isJsonObject(schema) && Object.hasOwn(schema, '__proto__'))
      throw new Error('the name __proto__ is not supported')
    const size = sizeOf(keyword, schema)
    this.#grow(1 + size / 4, it.errSchemaPath)
    gen.code(_`${work}.take(${1 + size})`)
    if (KEY_LOOPS.includes(keyword))
      gen.code(_`${work}.takeKeys(${data}, ${keyword === 'patternProperties' ? size : 1})`)
    if (keyword === 'minLength' || keyword === 'maxLength') gen.code(_`${work}.take(${data}.length)`)
    if (keyword === 'multipleOf') return cxt.pass(_`${work}.isMultiple(${data}, ${schema as number})`)
    if (keyword === 'contains' && cxt.parentSchema['minContains'] !== 0) {
      // For an empty array, ajv would reuse the result of the previous array.
      cxt.setParams({ min: cxt.parentSchema['minContains'] ?? 1 })
      cxt.pass(_`${data}.length > 0`)
    }
    if (keyword !== 'uniqueItems') {
      this.#watchSubschemas(cxt, work)
      generate(cxt, ruleType)
    } else if (schema === true) cxt.pass(_`${work}.isUnique(${data})`)
  }

  #generateOneOfValues(cxt: KeywordCxt): void {
    const work = this.#work
    const values = (cxt.keyword === 'enum' ? cxt.schema : [cxt.schema]) as unknown[]
    this.#grow(1 + values.length / 100, cxt.it.errSchemaPath)
    const isNested = (value: unknown) => typeof value === 'object' && value !== null
    const plain = new Set(values.filter((value) => !isNested(value)))
    const nested = new Set(values.filter(isNested).map((value) => work.identityOf(value)))
    const isAllowed = (value: unknown): boolean => {
      work.take(2 + (typeof value === 'string' ? value.length >> 4 : 0))
      return isNested(value) ? nested.size > 0 && nested.has(work.identityOf(value)) : plain.has(value)
    }
    cxt.pass(_`${cxt.gen.scopeValue('func', { ref: isAllowed })}(${cxt.data})`)
  }

  /** Pays for each use of a subschema, and drops the errors of alternatives, which ajv would collect without bound. */
  #watchSubschemas(cxt: KeywordCxt, work: Name): void {
    const { keyword, gen, it, errsCount } = cxt
    const closest = keyword === 'anyOf' || keyword === 'oneOf' ? gen.let('closest') : undefined
    if (closest !== undefined) {
      this.#closest.set(cxt, closest)
      const params = (failed: { params: KeywordCxt['params'] }) =>
        _`{closest: ${this.#closest.get(failed)!}, matching: ${(failed.params['passing'] as Name) ?? null}}`
      cxt.def.error = { message: 'must match exactly one alternative', params }
    }
    const generate = cxt.subschema.bind(cxt)
    cxt.subschema = (use, valid) => {
      this.#grow(1, `${it.errSchemaPath}/${use.schemaProp ?? ''}`)
      // An error or a $ref escapes all keys of its path that come from the value.
      const keys = [...it.dataPathArr, use.dataProp].filter(
        (each): each is Name => typeof each === 'object' && /^key\d+$/.test(each.toString()),
      )
      const cost = keys.reduce(
        (sum, key) => _`${sum} + 4 + 2 * ${key}.length`,
        _`${use.compositeRule ? 8 : 2}`,
      )
      gen.code(_`${work}.take(${cost})`)
      const inner = generate(use, valid)
      if (closest !== undefined)
        gen.if(_`!${valid}`, () => gen.assign(closest, _`${work}.closer(${closest}, vErrors[${errsCount}])`))
      if (closest !== undefined || keyword === 'contains') cxt.reset()
      return inner
    }
  }

  #patternOf(source: string) {
    let pattern = this.#patterns.get(source)
    if (pattern !== undefined) return pattern
    const work = this.#work
    try {
      const matches = compilePattern(source, () => this.#grow(1 / PIECES_PER_PART, ''))
      // ajv tells patterns apart by `toString`.
      pattern = { test: (text) => (work.take(4), matches(text, work.steps)), toString: () => source }
    } catch (cause) {
      throw new Error(`the pattern '${source.slice(0, 60)}' is refused: ${faultOf(cause)}`, { cause })
    }
    this.#patterns.set(source, pattern)
    return pattern
  }

  #grow(partCount: number, path: string): void {
    if (path.length > PATH_CHARACTERS_MAX)
      throw new Error(`a path in it has more than ${PATH_CHARACTERS_MAX} characters. Move parts to $defs`)
    if ((this.partCount += partCount) > PARTS_MAX)
      throw new Error(
        `it has more than ${PARTS_MAX} keywords and subschemas, counting those of patterns and references`,
      )
  }
}

/** How many names or subschemas a keyword goes through for each value. */
function sizeOf(keyword: string, schema: unknown): number {
  if (keyword.startsWith('dependen')) return Object.entries(schema as object).flat(2).length
  if (keyword === 'properties' || keyword === 'patternProperties') return Object.keys(schema as object).length
  return Array.isArray(schema) ? schema.length : 0
}
