import assert from 'node:assert/strict'
import type { AuditEvent } from '../../../../src/services/access/audit/events.ts'
import { bearer } from '../secured-cluster.ts'
import { within } from '../../../support/eventually.ts'
import { call } from '../../api.ts'

export type StoredEvent = AuditEvent & { readonly time: string; readonly broker: number }

export async function readAudit(url: string, key: string): Promise<StoredEvent[]> {
  const path = '/v1/topics/_synod.audit/records?from=earliest&limit=1000'
  const { status, body } = await call(url, path, { headers: bearer(key) })
  assert.equal(status, 200, JSON.stringify(body))
  return (body['records'] as { value: StoredEvent }[]).map(({ value }) => value)
}

export function matching(events: readonly StoredEvent[], wanted: Partial<StoredEvent>): StoredEvent[] {
  const fields = Object.entries(wanted) as [keyof StoredEvent, unknown][]
  return events.filter((event) => fields.every(([name, value]) => event[name] === value))
}

/** Waits until the topic has an event with these fields, and checks that it is the only one. */
export async function awaitEvent(
  url: string,
  key: string,
  wanted: Partial<StoredEvent>,
): Promise<StoredEvent> {
  const found = await within(20_000, async () => {
    const events = matching(await readAudit(url, key), wanted)
    assert.ok(events.length > 0, `No event matches ${JSON.stringify(wanted)}.`)
    return events
  })
  assert.equal(found.length, 1, JSON.stringify(found))
  return found[0]!
}

/** The audit events in a broker's log. */
export function loggedEvents(log: string): StoredEvent[] {
  return log
    .split('\n')
    .filter((line) => line.includes('"audit":true'))
    .map((line) => JSON.parse(line) as StoredEvent)
}
