import { z } from 'zod'
import { Random } from '../../test/support/random.ts'

const WORDS =
  'steel garden lamp cable wool oak travel kettle shelf paper linen copper winter pocket ceramic bamboo'.split(
    ' ',
  )
const CITIES = ['Lisbon', 'Oslo', 'Kraków', 'Nairobi', 'Osaka', 'Toronto', 'Recife', 'Perth', 'Lyon', 'Pune']
const STATES = ['created', 'paid', 'packed', 'shipped', 'returned']

/** The schema of the events below, as an application would declare it. */
export const ORDER_SCHEMA = z.toJSONSchema(
  z.object({
    eventId: z.guid(),
    type: z.enum(STATES.map((state) => `order.${state}`)),
    occurredAt: z.iso.datetime(),
    orderId: z.int().positive(),
    customer: z.object({ id: z.int(), tier: z.enum(['basic', 'plus']), isNew: z.boolean() }),
    shipping: z.object({ street: z.string(), city: z.string().min(1), method: z.string() }),
    items: z
      .array(
        z.object({
          sku: z.string().regex(/^SKU-\d+$/),
          title: z.string(),
          quantity: z.int().min(1),
          unitPrice: z.object({ amount: z.number().min(0), currency: z.enum(['EUR', 'USD']) }),
        }),
      )
      .min(1),
    source: z.object({ service: z.string(), version: z.string(), region: z.string() }),
    note: z.string().optional(),
  }),
)

/** Order events of about 700 bytes, the same in every run. Like real ones, they mix repeated names with ids and amounts that do not compress. */
export function jsonRecords(count: number): string[] {
  const random = new Random(1)
  const hex = (length: number) => Array.from({ length }, () => random.integer(16).toString(16)).join('')
  const words = (length: number) => Array.from({ length }, () => random.pick(WORDS)).join(' ')
  return Array.from({ length: count }, (_, index) =>
    JSON.stringify({
      eventId: [8, 4, 4, 4, 12].map(hex).join('-'),
      type: `order.${random.pick(STATES)}`,
      occurredAt: new Date(Date.UTC(2026, 0, 1) + 250 * index).toISOString(),
      orderId: 7_000_000 + index,
      customer: {
        id: random.integer(100_000),
        tier: random.pick(['basic', 'plus']),
        isNew: random.chance(0.1),
      },
      shipping: {
        street: `${random.integer(200)} ${words(2)} road`,
        city: random.pick(CITIES),
        method: 'standard',
      },
      items: Array.from({ length: 1 + random.integer(5) }, () => ({
        sku: `SKU-${random.integer(5_000)}`,
        title: words(3),
        quantity: 1 + random.integer(3),
        unitPrice: { amount: random.integer(20_000) / 100, currency: 'EUR' },
      })),
      source: { service: 'checkout', version: '4.12.0', region: random.pick(['eu-west-1', 'us-east-2']) },
    }),
  )
}

const sized = new Map<number, readonly string[]>()

/** About 1,000 different order events, each filled up with a note to exactly this size. */
export function sizedRecords(bytes: number): readonly string[] {
  const random = new Random(2)
  const fill = (record: string): string[] => {
    const start = `${record.slice(0, -1)},"note":"`
    const length = bytes - Buffer.byteLength(start) - '"}'.length
    const note = Array.from({ length: bytes / 4 }, () => random.pick(WORDS)).join(' ')
    return length < 0 ? [] : [`${start}${note.slice(0, length)}"}`]
  }
  if (!sized.has(bytes)) sized.set(bytes, jsonRecords(1_000).flatMap(fill))
  return sized.get(bytes)!
}
