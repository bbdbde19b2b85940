import { KEY_VARIABLE, type Call } from './call.ts'
import { list, singleQuoted } from './literals.ts'
import { producedBy } from './records.ts'

export function typescriptProgram(call: Call): string {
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
  const access = call.needsKey === true ? `, { apiKey: process.env.${KEY_VARIABLE} }` : ''
  return [
    "import { createSynodClient } from 'synod-client'",
    '',
    `const client = createSynodClient(${literal(call.baseUrl)}${access})`,
    `const value = ${bytes}`,
    `const receipt = await client.produceBytes(${literal(topic)}, value, ${literal(options)})`,
    'console.log(receipt.partition, receipt.offset)',
  ].join('\n')
}

function literal(value: unknown): string {
  if (typeof value === 'string') return singleQuoted(value)
  if (value instanceof Uint8Array) return `Uint8Array.from([${value.join(', ')}])`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([name, member]) => `${/^[a-z]\w*$/i.test(name) ? name : literal(name)}: ${literal(member)}`)
  return list('{', members, '}', '  ', ' ')
}
