import { crc32 } from 'node:zlib'
import { z } from 'zod'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { bool, u32, u64 } from '../../../base/codec/layout.ts'
import { formatBallot, type Ballot } from '../../../consensus/paxos/ballot.ts'
import { chainOf } from '../../../consensus/paxos/entry.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import { BALLOT, CHECKPOINT, ENTRY } from '../../paxos-codec.ts'
import { RequestProblem } from '../http-messages.ts'
import { entriesOf, MESSAGE_FIELDS, MESSAGE_PARTS } from './message-codec.ts'

/** A Zod error option that says "must be …, but is …". `parseFields` puts the field's name before it. */
const mustBe = (what: string) => ({
  error: ({ input }: { readonly input?: unknown }) =>
    `must be ${what}, but is ${JSON.stringify(input) ?? 'missing'}`,
})

export const jsonInteger = (max: number, min = 0, what = `an integer from ${min} to ${max}`) =>
  z.int(mustBe(what)).min(min).max(max)

const count = jsonInteger(Number.MAX_SAFE_INTEGER)
const word = jsonInteger(0xffffffff)
const broker = jsonInteger(0xffff)

const BALLOT_HINT = mustBe('a ballot like "1.4.2" (configuration, round, broker), or "0" for none')
const ballotParts = z.object({ config: word, round: word, broker })
const ballotText = z.codec(z.string().regex(/^(?:0|\d+\.\d+\.\d+)$/, BALLOT_HINT), ballotParts, {
  decode(text) {
    const [config = 0, round = 0, id = 0] = text.split('.').map(Number)
    return { config, round, broker: id }
  },
  encode: (parts) => formatBallot(parts as Ballot),
})
const ballot = z.union([ballotText, ballotParts], BALLOT_HINT)

const base64 = z
  .codec(z.base64('must be base64'), z.custom<Uint8Array>(), {
    decode: (text) => Buffer.from(text, 'base64'),
    encode: (bytes) => asBuffer(bytes).toString('base64'),
  })
  .prefault('')

const KIND_NAMES = Object.keys(ENTRY_KIND) as (keyof typeof ENTRY_KIND)[]
const kindName = z.codec(z.enum(KIND_NAMES), z.number(), {
  decode: (name) => ENTRY_KIND[name],
  encode: (number) => KIND_NAMES.find((name) => ENTRY_KIND[name] === number)!,
})
const entry = z.strictObject({
  slot: count,
  kind: z.union([kindName, z.literal(Object.values(ENTRY_KIND))], mustBe(`one of ${KIND_NAMES.join(', ')}`)),
  origin: ballot,
  recordCount: word,
  body: base64,
  crc: word.optional(),
  chain: word.optional(),
})

const replicas = z.array(
  z.object({ broker, store: z.string().regex(/^[0-9a-f]{32}$/, mustBe('32 hex digits')) }),
)
const checkpoint = z.object({
  slot: count,
  chain: word,
  configuration: z.object({ number: word, voters: replicas.max(0xff), learners: replicas, fromSlot: count }),
  partCount: word,
  offset: count,
  lastAppendedAtMs: count,
  logBytes: count,
})

/** The JSON form of each layout that a message uses. */
const SCHEMAS = new Map<unknown, z.ZodType>([
  [u32, word],
  [u64, count],
  [bool, z.boolean()],
  [BALLOT, ballot],
  [ENTRY, entry],
  [CHECKPOINT, checkpoint],
  [MESSAGE_PARTS.entries, z.array(entry)],
  [MESSAGE_PARTS.rows, base64],
])

/** Fields that default to 0 in JSON messages. They matter only for the later parts of a checkpoint transfer. */
const ZERO_BY_DEFAULT = ['resetSlot', 'part']

function schemaOf(kind: MessageKind) {
  const fields: Record<string, z.ZodType> = {}
  for (const [name, layout] of Object.entries(MESSAGE_FIELDS[kind][1])) {
    const schema = SCHEMAS.get(layout)!
    fields[name] = ZERO_BY_DEFAULT.includes(name) ? schema.default(0) : schema
  }
  return z.strictObject({ kind: z.string(), ...fields, chainBefore: word.optional() })
}

/** The human-readable form: ballots as 'config.round.broker', bodies in base64, entry kinds by name. */
export function messageToJson(message: Message): Record<string, unknown> {
  return schemaOf(message.kind).encode(message)
}

/**
 * Parses a handwritten message. An entry's `crc` is computed if omitted. So is its `chain`, if the message has
 * `chainBefore` or `chainAtBase`. Throws a RequestProblem 400 that names the invalid field.
 */
export function messageFromJson(kind: MessageKind, json: object): Message {
  const { chainBefore, ...fields } = parseFields(schemaOf(kind), { ...json, kind })
  const message = fields as Message
  let chain = chainBefore ?? (message.kind === 'acceptSync' ? message.chainAtBase : undefined)
  for (const each of entriesOf(message)) {
    const given: { crc?: number; chain?: number } = each
    const crc = crc32(each.body)
    if ((given.crc ??= crc) !== crc)
      throw malformedMessage(`The 'crc' of slot ${each.slot} must be ${crc}.`, 'Omit it to have it computed.')
    chain = given.chain ?? (chain === undefined ? undefined : chainOf(chain, each, crc32))
    if (chain === undefined) {
      const hint = "Set it, or set 'chainBefore' to the chain value of the slot before the first entry."
      throw malformedMessage(`The 'chain' of slot ${each.slot} is missing.`, hint)
    }
    given.chain = chain
  }
  return message
}

/** Throws a RequestProblem 400 that names the first invalid field. */
export function parseFields<Fields>(schema: z.ZodType<Fields>, json: unknown): Fields {
  const { data, error } = schema.safeParse(json, { error: () => 'is missing or invalid' })
  if (error === undefined) return data
  const issue = error.issues[0]!
  const subject = issue.path.length === 0 ? 'The message' : `'${z.core.toDotPath(issue.path)}'`
  const fault = issue.code === 'unrecognized_keys' ? `has no field '${issue.keys[0]}'` : issue.message
  throw malformedMessage(`${subject} ${fault}.`)
}

export function malformedMessage(detail: string, hint?: string): RequestProblem {
  return new RequestProblem(400, 'Malformed message', detail, hint)
}
