import { createSynodClient } from 'synod-client'

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'])
await client.createTopic('accounts', { partitions: 3, config: { keyIndex: true } })

// An account is the sum of its events. They are the records of one key.
async function load(key) {
  const account = { balance: 0, version: -1 } // -1: no event yet
  for await (const { value, offset } of client.stream('accounts', { key, from: 'earliest' })) {
    account.balance += value.amount
    account.version = offset
  }
  return account
}

// The events are stored together, and only if no other event came after the ones that were loaded.
async function book(key, events) {
  for (;;) {
    const { balance, version } = await load(key)
    const after = events.reduce((sum, { amount }) => sum + amount, balance)
    if (after < 0) return `refused: the balance is ${balance}`
    const [first, ...rest] = events.map((value) => ({ key, value }))
    try {
      await client.produce('accounts', [{ ...first, expectedKeyOffset: version }, ...rest])
      return `booked: the balance is ${after}`
    } catch (error) {
      if (error.code !== 'key-changed') throw error // another writer was faster, so decide again
    }
  }
}

const key = `account-${crypto.randomUUID()}`
console.log(await book(key, [{ type: 'deposited', amount: 100 }]))
// Two cash machines at the same moment. Only one pays.
const withdraw = () => book(key, [{ type: 'withdrawn', amount: -70 }, { type: 'charged', amount: -2 }])
for (const outcome of (await Promise.all([withdraw(), withdraw()])).sort()) console.log(outcome)
