import { ask } from './sample-data.ts'

const HOUR_MS = 3_600_000
const NAMES = [
  'Ada Lovelace',
  'Jürgen Groß',
  'Grace Hopper',
  '李 明',
  'Alan Turing',
  'Zoë O’Neil',
  'Linus Berg',
]
const STATES = ['paid', 'paid', 'shipped', 'refunded', 'paid', 'open']

/** Nested and untidy, as years of different producers leave them. */
function order(index: number) {
  const items = Array.from({ length: index % 50 === 11 ? 40 : 1 + (index % 3) }, (_, line) => ({
    sku: `SKU-${(index * 7 + line) % 90}`,
    quantity: 1 + (line % 2),
    description: 'Recycled notebook, dotted',
  }))
  return {
    orderId: 4_000 + index,
    status: index % 41 === 0 ? 'paid ' : STATES[index % STATES.length],
    customer: { name: NAMES[index % NAMES.length], ...(index % 9 > 0 && { address: { city: 'Zürich' } }) },
    items,
    total: index % 37 === 0 ? '12.50' : ((index * 37) % 4_000) / 10,
    url: `https://shop.example/o/${4_000 + index}`,
  }
}

/** Stores `count` orders now. Their producer dates them evenly over the last four days. Every 13th is sent as text. */
export async function produceOrders(url: string, topic: string, count: number): Promise<void> {
  const nowMs = Date.now()
  const records = Array.from({ length: count }, (_, index) => ({
    key: `order-${4_000 + index}`,
    timestamp: new Date(Math.round(nowMs - ((count - index) / count) * 96 * HOUR_MS)).toISOString(),
    headers: { source: index % 4 === 0 ? 'app' : 'web' },
    ...(index % 13 === 0 ? { text: JSON.stringify(order(index)) } : { value: order(index) }),
  }))
  for (let first = 0; first < count; first += 500)
    await ask(url, `POST /v1/topics/${topic}/batches`, { records: records.slice(first, first + 500) })
}
