import type { Ports } from '../../../src/api/service/ports.ts'
import { hasCode } from '../../../src/base/errors.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import { HOLDER, RETRY_MS, type TransactionStage } from './stage.ts'

const ATTEMPTS_MAX = 4

/** Sends transactions of one call, as `POST /v1/transactions` does. Those with a key are retried, sometimes too early. */
export async function callTransactions(stage: TransactionStage): Promise<void> {
  for (let number = 0; !stage.clients.isOver; number++, await stage.rest()) {
    const key = `key-${number}`
    const hasKey = stage.random.chance(0.6)
    const send = () => stage.ask((ports) => transact(stage, ports, key, hasKey))
    if (hasKey && stage.mishap(0.2)) stage.later(send)
    for (let left = hasKey ? ATTEMPTS_MAX : 1; left > 0; left--, await stage.sleep(RETRY_MS))
      if ((await send().catch(rejectionOf)) === true) break
    await stage.sleep(100)
  }
}

/** Returns whether it is committed. */
async function transact(
  stage: TransactionStage,
  ports: Ports,
  key: string,
  hasKey: boolean,
): Promise<boolean> {
  const { oracle, swarm } = stage
  const { partitions } = stage.topic!
  const begun = await ports.transactions.begin({
    idempotency: hasKey ? { key, fingerprint: Buffer.alloc(32) } : undefined,
    participants: partitions.map(({ group }) => group),
    holder: HOLDER,
  })
  if ('receipts' in begun) {
    oracle.confirm(begun.receipts, key)
    return true
  }
  const attempt = oracle.begin(key, partitions.length)
  const { transaction } = begun
  for (const { partition } of partitions) {
    const write = { partition, transaction, idempotency: undefined, value: `${attempt.name}/${partition}` }
    const isLate = stage.mishap(swarm.lateRate)
    if (isLate) stage.later(() => stage.ask((other) => stage.append(other, write)))
    const offset = isLate || (await stage.append(ports, write).catch(rejectionOf))
    if (typeof offset !== 'number') return begun.abort().then(() => false)
    attempt.receipts.push({ partition, offset })
  }
  attempt.isWanted = true
  await begun.commit(attempt.name).catch((error: unknown) => {
    if (hasCode(error, 'transaction-ended')) attempt.outcome = 'aborted'
    throw error
  })
  attempt.outcome = 'committed'
  return true
}
