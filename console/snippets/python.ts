import { given, KEY_VARIABLE, type Call } from './call.ts'
import { doubleQuoted, indented, list, singleQuoted } from './literals.ts'
import { producedBy } from './records.ts'

const INDENT = '    '

export function pythonProgram(call: Call): string {
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = producedBy(call)
  const options = given<unknown>({
    key,
    partition,
    content_type: contentType,
    headers: headers.length === 0 ? undefined : Object.fromEntries(headers),
    idempotency_key: idempotencyKey,
    acks: isAcksAll ? 'all' : undefined,
  }).map(([name, option]) => `${name}=${literal(option)}`)
  const bytes = typeof value === 'string' ? `${literal(value)}.encode()` : literal(value)
  const produce = list(
    'receipt = await client.produce_bytes(',
    [literal(topic), bytes, ...options],
    ')',
    INDENT,
  )
  const access = call.needsKey === true ? `, api_key=os.environ["${KEY_VARIABLE}"]` : ''
  return [
    'import asyncio',
    ...(call.needsKey === true ? ['import os'] : []),
    'from synod_client import SynodClient',
    '',
    'async def main():',
    `${INDENT}async with SynodClient(${literal(call.baseUrl)}${access}) as client:`,
    indented(`${produce}\nprint(receipt.partition, receipt.offset)`, INDENT + INDENT),
    '',
    'asyncio.run(main())',
  ].join('\n')
}

function literal(value: unknown): string {
  if (typeof value === 'string') return value.includes('"') ? singleQuoted(value) : doubleQuoted(value)
  if (value instanceof Uint8Array) return `bytes([${value.join(', ')}])`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const members = Object.entries(value).map(([name, member]) => `${literal(name)}: ${literal(member)}`)
  return list('{', members, '}', INDENT)
}
