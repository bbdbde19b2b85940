import { crc32 } from 'node:zlib'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { formatBallot, NO_BALLOT, type Ballot } from '../../../consensus/paxos/ballot.ts'
import { chainOf } from '../../../consensus/paxos/entry.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import {
  ENTRY_KIND,
  type Checkpoint,
  type Configuration,
  type Entry,
  type EntryKind,
} from '../../../consensus/paxos/state.ts'
import type { BrokerId, Replica, Slot, StoreId } from '../../../base/ids.ts'
import { unreachable } from '../../../base/invariant.ts'
import { RequestProblem } from '../http-messages.ts'
import { fieldsOf, type FieldForm } from './message-codec.ts'
import { isObject } from './request-codec.ts'

const U32_MAX = 0xffffffff
/** Fields that may be omitted unless a later checkpoint part is meant. */
const DEFAULTS: ReadonlyMap<string, unknown> = new Map([
  ['resetSlot', 0],
  ['part', 0],
])
const ENTRY_FIELDS = ['slot', 'kind', 'origin', 'recordCount', 'body', 'crc', 'chain']

/** The human-readable form: ballots as 'config.round.broker', bodies in base64, entry kinds by name. */
export function messageToJson(message: Message): Record<string, unknown> {
  const values = message as unknown as Readonly<Record<string, unknown>>
  const json: Record<string, unknown> = { kind: message.kind }
  for (const [name, form] of fieldsOf(message.kind) ?? []) json[name] = fieldToJson(form, values[name])
  return json
}

/**
 * Parses a handwritten message. An entry's `crc` is computed if omitted. So is its `chain`, if the message has
 * `chainBefore` or `chainAtBase`. Throws a RequestProblem 400 that names the invalid field.
 */
export function messageFromJson(kind: MessageKind, json: Record<string, unknown>): Message {
  const fields = fieldsOf(kind) ?? []
  const known = new Set(['kind', 'chainBefore', ...fields.map(([name]) => name)])
  for (const name of Object.keys(json)) {
    if (known.has(name)) continue
    throw bad(
      `A message '${kind}' has no field '${name}'.`,
      `Its fields: ${fields.map(([field]) => field).join(', ')}.`,
    )
  }
  const message: Record<string, unknown> = { kind }
  const chain = { before: json['chainBefore'] ?? json['chainAtBase'] }
  for (const [name, form] of fields)
    message[name] = fieldFromJson(form, name, json[name] ?? DEFAULTS.get(name), chain)
  return message as unknown as Message
}

/** Throws RequestProblem 400. */
export function numberFromJson(name: string, value: unknown, max: number): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > max) {
    throw bad(`'${name}' must be an integer from 0 to ${max}, but is ${JSON.stringify(value) ?? 'missing'}.`)
  }
  return value
}

/** State for computing omitted chain values. */
interface Chain {
  before: unknown
}

function fieldToJson(form: FieldForm, value: unknown): unknown {
  if (form === 'ballot') return formatBallot(value as Ballot)
  if (form === 'entry') return entryToJson(value as Entry)
  if (form === 'entries') return (value as readonly Entry[]).map(entryToJson)
  if (form === 'bytes') return base64(value as Uint8Array)
  return value
}

function base64(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('base64')
}

function entryToJson(entry: Entry): Record<string, unknown> {
  return {
    ...entry,
    kind: Object.entries(ENTRY_KIND).find(([, number]) => number === entry.kind)?.[0],
    origin: formatBallot(entry.origin),
    body: base64(entry.body),
  }
}

function fieldFromJson(form: FieldForm, name: string, value: unknown, chain: Chain): unknown {
  switch (form) {
    case 'slot':
    case 'count':
      return numberFromJson(name, value, Number.MAX_SAFE_INTEGER)
    case 'u32':
      return numberFromJson(name, value, U32_MAX)
    case 'boolean':
      if (typeof value !== 'boolean')
        throw bad(`'${name}' must be true or false, but is ${JSON.stringify(value) ?? 'missing'}.`)
      return value
    case 'ballot':
      return ballotFromJson(name, value)
    case 'entry':
      return entryFromJson(name, value, chain)
    case 'entries':
      if (!Array.isArray(value)) throw bad(`'${name}' must be a list of entries.`)
      return value.map((entry, index) => entryFromJson(`${name}[${index}]`, entry, chain))
    case 'checkpoint':
      return checkpointFromJson(name, value)
    case 'bytes':
      return bytesFromJson(name, value ?? '')
    default:
      return unreachable(form)
  }
}

function ballotFromJson(name: string, value: unknown): Ballot {
  if (value === '0') return NO_BALLOT
  if (typeof value === 'string') {
    const parts = /^(\d{1,10})\.(\d{1,10})\.(\d{1,5})$/.exec(value)
    if (parts === null)
      throw bad(`'${name}' must be a ballot like "1.4.2" (configuration, round, broker), not "${value}".`)
    return ballotOf(name, { config: Number(parts[1]), round: Number(parts[2]), broker: Number(parts[3]) })
  }
  if (!isObject(value)) throw bad(`'${name}' must be a ballot like "1.4.2", or "0" for none.`)
  return ballotOf(name, value)
}

function ballotOf(name: string, parts: Record<string, unknown>): Ballot {
  return {
    config: numberFromJson(`${name}.config`, parts['config'], U32_MAX),
    round: numberFromJson(`${name}.round`, parts['round'], U32_MAX),
    broker: numberFromJson(`${name}.broker`, parts['broker'], 0xffff) as BrokerId,
  }
}

function checkpointFromJson(name: string, value: unknown): Checkpoint {
  if (!isObject(value)) throw bad(`'${name}' must be a checkpoint object, as in a syncReset response.`)
  const number = (field: string, max = Number.MAX_SAFE_INTEGER): number =>
    numberFromJson(`${name}.${field}`, value[field], max)
  return {
    slot: number('slot') as Slot,
    chain: number('chain', U32_MAX),
    configuration: configurationFromJson(`${name}.configuration`, value['configuration']),
    partCount: number('partCount', U32_MAX),
    offset: number('offset'),
    lastAppendedAtMs: number('lastAppendedAtMs'),
    logBytes: number('logBytes'),
  }
}

function configurationFromJson(name: string, value: unknown): Configuration {
  if (!isObject(value)) throw bad(`'${name}' must be an object with number, voters, learners and fromSlot.`)
  return {
    number: numberFromJson(`${name}.number`, value['number'], U32_MAX),
    voters: replicasFromJson(`${name}.voters`, value['voters']),
    learners: replicasFromJson(`${name}.learners`, value['learners']),
    fromSlot: numberFromJson(`${name}.fromSlot`, value['fromSlot'], Number.MAX_SAFE_INTEGER) as Slot,
  }
}

function replicasFromJson(name: string, value: unknown): readonly Replica[] {
  if (!Array.isArray(value)) throw bad(`'${name}' must be a list of {broker, store}.`)
  return value.map((replica: unknown, index) => {
    const store = isObject(replica) ? replica['store'] : undefined
    if (!isObject(replica) || typeof store !== 'string' || !/^[0-9a-f]{32}$/.test(store))
      throw bad(`'${name}[${index}]' must be {broker, store}, with a store id of 32 hex digits.`)
    const broker = numberFromJson(`${name}[${index}].broker`, replica['broker'], 0xffff) as BrokerId
    return { broker, store: store as StoreId }
  })
}

function entryFromJson(name: string, value: unknown, chain: Chain): Entry {
  if (!isObject(value)) throw bad(`'${name}' must be an object with ${ENTRY_FIELDS.join(', ')}.`)
  const unknown = Object.keys(value).find((field) => !ENTRY_FIELDS.includes(field))
  if (unknown !== undefined)
    throw bad(`'${name}' has no field '${unknown}'.`, `Its fields: ${ENTRY_FIELDS.join(', ')}.`)
  const body = bytesFromJson(`${name}.body`, value['body'] ?? '')
  const crc = crc32(body)
  if (value['crc'] !== undefined && value['crc'] !== crc) {
    throw bad(
      `'${name}.crc' is ${crc} for this body, not ${JSON.stringify(value['crc'])}.`,
      'Omit it to have it computed.',
    )
  }
  const facts = {
    slot: numberFromJson(`${name}.slot`, value['slot'], Number.MAX_SAFE_INTEGER) as Slot,
    kind: kindFromJson(name, value['kind']),
    origin: ballotFromJson(`${name}.origin`, value['origin']),
    recordCount: numberFromJson(`${name}.recordCount`, value['recordCount'], U32_MAX),
    crc,
  }
  const entry = { ...facts, body, chain: chainFromJson(name, value['chain'], facts, chain) }
  chain.before = entry.chain
  return entry
}

function chainFromJson(
  name: string,
  value: unknown,
  facts: Parameters<typeof chainOf>[1],
  chain: Chain,
): number {
  if (value !== undefined) return numberFromJson(`${name}.chain`, value, U32_MAX)
  if (chain.before === undefined) {
    throw bad(
      `'${name}.chain' is missing.`,
      "Set it, or set 'chainBefore' to the chain value of the slot before the first entry.",
    )
  }
  return chainOf(numberFromJson('chainBefore', chain.before, U32_MAX), facts, crc32)
}

function kindFromJson(name: string, value: unknown): EntryKind {
  const kinds = Object.entries(ENTRY_KIND)
  const kind = kinds.find(([label, number]) => value === label || value === number)
  if (kind === undefined) {
    throw bad(
      `'${name}.kind' must be one of ${kinds.map(([label]) => label).join(', ')}, not ${JSON.stringify(value)}.`,
    )
  }
  return kind[1]
}

function bytesFromJson(name: string, value: unknown): Buffer {
  const isBase64 = typeof value === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(value) && value.length % 4 === 0
  if (!isBase64) throw bad(`'${name}' must be base64.`)
  return Buffer.from(value, 'base64')
}

function bad(detail: string, hint?: string): RequestProblem {
  return new RequestProblem(400, 'Malformed message', detail, hint)
}
