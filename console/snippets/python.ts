import { given, KEY_VARIABLE, urlOf, type Call } from './call.ts'
import { doubleQuoted, indented, list, pascalCase, singleQuoted, snakeCase } from './literals.ts'
import { bytesOf, producedBy, startOf, topicOf, type RecordInput } from './records.ts'
import { argumentsOf, isText, jsonOf, type Signature } from './signature.ts'

const INDENT = '    '
const KEY = `os.environ["${KEY_VARIABLE}"]`
/** The generator appends an underscore to names that Python reserves. */
const RESERVED = ['from', 'filter', 'type', 'format', 'range']

export function produce(call: Call): string {
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = producedBy(call)
  const options = keywords({
    key,
    partition,
    content_type: contentType,
    headers: headers.length === 0 ? undefined : Object.fromEntries(headers),
    idempotency_key: idempotencyKey,
    acks: isAcksAll ? 'all' : undefined,
  })
  const bytes = typeof value === 'string' ? `${literal(value)}.encode()` : literal(value)
  return program(call, 'SynodClient', [
    invoke('receipt = await client.produce_bytes', [literal(topic), bytes, ...options]),
    'print(receipt.partition, receipt.offset)',
  ])
}

export function produceBatch(call: Call, records: readonly RecordInput[]): string {
  return program(call, 'NewRecord, SynodClient', [
    recordList(records),
    `print(await client.produce(${literal(topicOf(call))}, records))`,
  ])
}

export function ingest(call: Call, records: readonly RecordInput[], key: string): string {
  return program(call, 'NewRecord, SynodClient', [
    recordList(records),
    `print(await client.ingest(${literal(topicOf(call))}, records, key=${literal(key)}))`,
  ])
}

export function read(call: Call, method: 'subscribe' | 'stream'): string {
  const source = `client.${method}(${literal(topicOf(call))}, start=${literal(startOf(call))})`
  const loop = (records: string) => `async for record in ${records}:\n${INDENT}print(record)`
  return program(call, 'SynodClient', [
    method === 'stream'
      ? loop(source)
      : `async with ${source} as records:\n${indented(loop('records'), INDENT)}`,
  ])
}

export function generated(call: Call, signature: Signature): string {
  const { operationId, tag, body } = signature
  const isKeyed = call.needsKey === true
  const client = isKeyed ? 'AuthenticatedClient' : 'Client'
  const imports = [...(isKeyed ? ['import os', ''] : []), `from synod_client.generated import ${client}`]
  const connect = `client = ${client}(${literal(call.baseUrl)}${isKeyed ? `, token=${KEY}` : ''})`
  // The generated function would wait for the end of the stream.
  if (call.isStream === true)
    return [
      ...imports,
      '',
      connect,
      `url = ${literal(urlOf({ ...call, baseUrl: '' }))}`,
      'with client.get_httpx_client().stream("GET", url) as response:',
      `${INDENT}for line in response.iter_lines():\n${INDENT}${INDENT}print(line)`,
    ].join('\n')

  const models: string[] = []
  const positional: string[] = []
  const named = ['client=client']
  for (const each of argumentsOf(call, signature)) {
    if (each.value === undefined) continue
    let value = literal(isText(each) ? String(each.value) : each.value)
    if (each.type === 'enum') {
      models.push(pascalCase(operationId) + pascalCase(each.name))
      value = `${models.at(-1)}(${value})`
    }
    if (each.in === 'path') positional.push(value)
    else named.push(`${snakeCase(each.name)}${RESERVED.includes(each.name) ? '_' : ''}=${value}`)
  }
  const hasBody = body !== undefined && call.body !== undefined
  if (hasBody) models.push(body.typeName)
  return [
    ...imports,
    `from synod_client.generated.api.${tag} import ${snakeCase(operationId)}`,
    ...(models.length === 0 ? [] : [`from synod_client.generated.models import ${models.sort().join(', ')}`]),
    '',
    connect,
    ...(hasBody ? [`body = ${body.typeName}.from_dict(${literal(jsonOf(call))})`] : []),
    invoke(`result = ${snakeCase(operationId)}.sync`, [
      ...positional,
      ...named,
      ...(hasBody ? ['body=body'] : []),
    ]),
    'print(result)',
  ].join('\n')
}

function program({ baseUrl, needsKey }: Call, imported: string, lines: readonly string[]): string {
  return [
    'import asyncio',
    ...(needsKey === true ? ['import os'] : []),
    `from synod_client import ${imported}`,
    '',
    'async def main():',
    `${INDENT}async with SynodClient(${literal(baseUrl)}${needsKey === true ? `, key=${KEY}` : ''}) as client:`,
    indented(lines.join('\n'), INDENT + INDENT),
    '',
    'asyncio.run(main())',
  ].join('\n')
}

function recordList(records: readonly RecordInput[]): string {
  const items = records.map(({ key, value, text, base64 }) => {
    const [form, content] =
      base64 !== undefined ? ['data', bytesOf(base64)] : text !== undefined ? ['text', text] : ['json', value]
    return invoke(`NewRecord.${form}`, [literal(content), ...keywords({ key })])
  })
  return list('records = [', items, ']', INDENT)
}

function invoke(name: string, inputs: readonly string[]): string {
  return list(`${name}(`, inputs, ')', INDENT)
}

function keywords(values: Readonly<Record<string, unknown>>): string[] {
  return given(values).map(([name, value]) => `${name}=${literal(value)}`)
}

function literal(value: unknown): string {
  if (typeof value === 'string') return value.includes('"') ? singleQuoted(value) : doubleQuoted(value)
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (value === null) return 'None'
  if (value instanceof Uint8Array) return `bytes([${value.join(', ')}])`
  if (Array.isArray(value)) return list('[', value.map(literal), ']', INDENT)
  if (typeof value !== 'object') return JSON.stringify(value)
  const members = Object.entries(value).map(([name, member]) => `${literal(name)}: ${literal(member)}`)
  return list('{', members, '}', INDENT)
}
