import { nameOf, type ApiParameter, type Schema } from '../openapi.ts'
import type { Schemas } from './api.ts'
import { html, prose, type Html } from './html.ts'

/** A parameter, a header, or a member of an object. The texts may have `code` spans. */
export interface Field {
  readonly name: string
  readonly type: string
  readonly isRequired: boolean
  readonly description: string
  /** Its allowed values, default and limits. */
  readonly bounds: string
  readonly children: readonly Field[]
}

/** Longer enumerations are not listed. */
const ENUM_SHOWN_MAX = 12
const DEPTH_MAX = 5

/** Replaces a reference by the schema that it names. A description beside the reference wins. */
function resolved(schema: Schema, schemas: Schemas): Schema {
  const { $ref: _, allOf = [], ...own } = schema
  const name = nameOf(schema)
  const parts = [...(name === undefined ? [] : [schemas[name] ?? {}]), ...allOf]
  return Object.assign({}, ...parts.map((part) => resolved(part, schemas)), own) as Schema
}

export function parameterField(
  { name, required, description, schema }: Omit<ApiParameter, 'in'>,
  schemas: Schemas,
): Field {
  const field = fieldOf(name, schema, required === true, schemas, 0)
  return { ...field, description: description ?? field.description }
}

/** The members of an object, or of the objects in a list. */
export function fieldsOf(given: Schema, schemas: Schemas, depth = 0): Field[] {
  const { items, properties = {}, required = [], anyOf, oneOf } = resolved(given, schemas)
  if (depth > DEPTH_MAX) return []
  if (items !== undefined) return fieldsOf(items, schemas, depth)
  const choices = anyOf ?? oneOf
  if (choices === undefined)
    return Object.entries(properties).map(([name, each]) =>
      fieldOf(name, each, required.includes(name), schemas, depth),
    )
  const objects = choices.filter((choice) => fieldsOf(choice, schemas, depth).length > 0)
  if (objects.length === 1) return fieldsOf(objects[0]!, schemas, depth)
  return objects.map((choice, index) =>
    fieldOf(nameOf(choice) ?? `Form ${index + 1}`, choice, false, schemas, depth),
  )
}

function fieldOf(name: string, given: Schema, isRequired: boolean, schemas: Schemas, depth: number): Field {
  const schema = resolved(given, schemas)
  const item = schema.items && resolved(schema.items, schemas)
  return {
    name,
    type: typeText(schema, schemas),
    isRequired,
    description: schema.description ?? item?.description ?? '',
    bounds: boundsText({ ...schema, ...(item?.enum && { enum: item.enum }) }),
    children: fieldsOf(schema, schemas, depth + 1),
  }
}

function typeText(given: Schema, schemas: Schemas): string {
  const {
    type = 'any JSON',
    format,
    items,
    anyOf,
    oneOf,
    additionalProperties,
    properties,
  } = resolved(given, schemas)
  const choices = anyOf ?? oneOf
  if (choices !== undefined)
    return [...new Set(choices.map((choice) => typeText(choice, schemas)))].join(' or ')
  if (items !== undefined) return `list of ${typeText(items, schemas).replace(/^\w+$/, '$&s')}`
  if (typeof additionalProperties === 'object' && properties === undefined)
    return `map of ${typeText(additionalProperties, schemas).replace(/^\w+$/, '$&s')}`
  return [type]
    .flat()
    .join(' or ')
    .replace('string', format === 'date-time' ? 'time' : 'string')
}

function boundsText({
  enum: values = [],
  default: usual,
  minimum,
  maximum,
  maxLength,
  maxItems,
}: Schema): string {
  const code = (value: unknown) => `\`${typeof value === 'string' ? value : JSON.stringify(value)}\``
  const number = (value: number) => value.toLocaleString('en-US')
  // Omit a maximum of MAX_SAFE_INTEGER or more, which only reflects the precision of JSON numbers.
  const most = maximum !== undefined && maximum < Number.MAX_SAFE_INTEGER ? number(maximum) : undefined
  return [
    values.length === 1 && `Always ${code(values[0])}.`,
    values.length > 1 && values.length <= ENUM_SHOWN_MAX && `One of ${values.map(code).join(', ')}.`,
    most !== undefined &&
      (minimum === undefined ? `At most ${most}.` : `From ${number(minimum)} to ${most}.`),
    most === undefined && minimum !== undefined && minimum !== 0 && `At least ${number(minimum)}.`,
    maxLength !== undefined && `At most ${number(maxLength)} characters.`,
    maxItems !== undefined && `At most ${number(maxItems)} items.`,
    usual !== undefined && `Default: ${code(usual)}.`,
  ]
    .filter((text) => text !== false)
    .join(' ')
}

/** Renders a list of fields. `mark` says which get a label: the required ones in a request, the optional ones in a response. */
export function fieldsHtml(fields: readonly Field[], mark: 'required' | 'optional'): Html {
  const items = fields.map(
    ({ name, type, isRequired, description, bounds, children }) =>
      html`<li>
        <p>
          <code>${name}</code>
          <small>${type}</small>
          ${isRequired === (mark === 'required') && html`<small class="${mark}">${mark}</small>`}
        </p>
        ${description + bounds !== '' && html`<p>${prose(description)} <span class="faint">${prose(bounds)}</span></p>`}
        ${
          children.length > 0 &&
          html`<details>
            <summary>Fields of ${name}</summary>
            ${fieldsHtml(children, mark)}
          </details>`
        }
      </li>`,
  )
  return html`<ul class="fields">
    ${items}
  </ul>`
}

export function fieldsMarkdown(fields: readonly Field[], indent = ''): string {
  const lines = fields.map(({ name, type, isRequired, description, bounds, children }) => {
    const line = `${indent}- \`${name}\` (${type}${isRequired ? ', required' : ''}) ${description} ${bounds}`
    return `${line.trimEnd()}\n${fieldsMarkdown(children, `${indent}  `)}`
  })
  return lines.join('')
}

/** Builds a sample value for the schema. It omits optional strings without an example, which would only show as "…". */
export function sampleOf(given: Schema, schemas: Schemas, depth = 0): unknown {
  const schema = resolved(given, schemas)
  const known = schema.example ?? schema.default ?? schema.const ?? schema.enum?.[0]
  if (known !== undefined) return known
  const [choice] = schema.anyOf ?? schema.oneOf ?? []
  if (choice !== undefined) return sampleOf(choice, schemas, depth)
  if (schema.items !== undefined) return depth > DEPTH_MAX ? [] : [sampleOf(schema.items, schemas, depth + 1)]
  const [type] = [schema.type].flat()
  if (type === 'integer' || type === 'number') return 0
  if (type !== 'object' || depth > DEPTH_MAX) return type === 'boolean' ? false : '…'
  const members = Object.entries(schema.properties ?? {})
    .map(([name, member]) => [name, sampleOf(member, schemas, depth + 1)] as const)
    .filter(
      ([name, value]) =>
        schema.required?.includes(name) === true ||
        name === 'value' ||
        !/^("…"|{})$/.test(JSON.stringify(value)),
    )
  return Object.fromEntries(members)
}
