import { KEY_VARIABLE, type Call } from './call.ts'
import { list, singleQuoted } from './literals.ts'
import { producedBy, startOf, topicOf, type RecordInput } from './records.ts'
import { argumentsOf, isText, jsonOf, type Signature } from './signature.ts'

export function produce(call: Call): string {
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = producedBy(call)
  const options = {
    key,
    partition,
    contentType,
    headers: headers.length === 0 ? undefined : Object.fromEntries(headers),
    idempotencyKey,
    acks: isAcksAll ? 'all' : undefined,
  }
  const bytes = typeof value === 'string' ? `new TextEncoder().encode(${literal(value)})` : literal(value)
  return program(call, [
    `const value = ${bytes}`,
    `const receipt = await client.produceBytes(${literal(topic)}, value, ${literal(options)})`,
    'console.log(receipt.partition, receipt.offset)',
  ])
}

export function produceBatch(call: Call, records: readonly RecordInput[]): string {
  return program(call, [
    `const receipts = await client.produce(${literal(topicOf(call))}, ${literal(records)})`,
    'console.log(receipts)',
  ])
}

export function ingest(call: Call, records: readonly RecordInput[], key: string): string {
  return program(call, [
    `const records = ${literal(records)}`,
    `console.log(await client.ingest(${literal(topicOf(call))}, records, ${literal({ key })}))`,
  ])
}

export function read(call: Call, method: 'subscribe' | 'stream'): string {
  const source = `client.${method}(${literal(topicOf(call))}, ${literal({ from: startOf(call) })})`
  return program(call, [
    `const records = ${source}`,
    'for await (const record of records) console.log(record)',
  ])
}

export function generated(call: Call, signature: Signature): string {
  const all = argumentsOf(call, signature).filter(({ value }) => value !== undefined)
  const groups = ['path', 'query', 'header'].flatMap((place) => {
    const own = all.filter((each) => each.in === place)
    const entries = own.map((each) => [each.name, isText(each) ? String(each.value) : each.value] as const)
    return own.length === 0 ? [] : [[place, Object.fromEntries(entries)] as const]
  })
  const isJson = (signature.responseType ?? 'json').endsWith('json')
  const contentType = call.headers?.['Content-Type']
  const options = literal({
    params: groups.length === 0 ? undefined : Object.fromEntries(groups),
    headers: contentType === 'application/json' || !contentType ? undefined : { 'Content-Type': contentType },
    body: jsonOf(call),
    parseAs: call.isStream === true ? 'stream' : isJson ? undefined : 'text',
  })
  const inputs = [literal(call.path), ...(options === '{}' ? [] : [options])].join(', ')
  const key = `, {\n  headers: { authorization: \`Bearer \${process.env.${KEY_VARIABLE}}\` },\n}`
  return [
    "import { createApi } from 'synod-client/api'",
    '',
    `const api = createApi(${literal(call.baseUrl)}${call.needsKey === true ? key : ''})`,
    `const { data, error } = await api.${call.method.toUpperCase()}(${inputs})`,
    ...(call.isStream === true
      ? [
          'if (error) console.error(error)',
          'for await (const bytes of data ?? []) process.stdout.write(bytes)',
        ]
      : ['console.log(error ?? data)']),
  ].join('\n')
}

function program({ baseUrl, needsKey }: Call, lines: readonly string[]): string {
  const key = needsKey === true ? `, { key: process.env.${KEY_VARIABLE} }` : ''
  return [
    "import { createSynodClient } from 'synod-client'",
    '',
    `const client = createSynodClient(${literal(baseUrl)}${key})`,
    ...lines,
  ].join('\n')
}

function literal(value: unknown): string {
  if (typeof value === 'string') return singleQuoted(value)
  if (value instanceof Uint8Array) return `Uint8Array.from([${value.join(', ')}])`
  if (Array.isArray(value)) return list('[', value.map(literal), ']', '  ')
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([name, member]) => `${/^[a-z]\w*$/i.test(name) ? name : literal(name)}: ${literal(member)}`)
  return list('{', members, '}', '  ', ' ')
}
