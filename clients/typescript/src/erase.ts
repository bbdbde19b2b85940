import { pause, type Brokers } from './brokers.ts'
import { callJson, JSON_HEADERS, pathOf } from './calls.ts'
import type { CallOptions } from './options.ts'
import { selectionFields, type RecordKey } from './selection.ts'

const POLL_MS = 500

interface Operation {
  readonly id: string
  readonly state: string
}

/** Starts an erasure and polls until it ends. Retries are safe, because erasing the same keys again has the same effect. */
export async function erase(
  brokers: Brokers,
  topic: string,
  erased: readonly RecordKey[],
  options: CallOptions,
): Promise<void> {
  const { key: keys, keyBase64: keysBase64 } = selectionFields({ key: erased })
  const request = {
    method: 'POST',
    path: `${pathOf(topic)}/erase`,
    headers: JSON_HEADERS,
    body: JSON.stringify({ keys, keysBase64 }),
  }
  let operation = await callJson<Operation>(brokers, request, options)
  while (operation.state === 'running') {
    await pause(POLL_MS, options.signal)
    operation = await callJson(brokers, { method: 'GET', path: `/v1/operations/${operation.id}` }, options)
  }
  if (operation.state !== 'done')
    throw new Error(
      `The erasure is ${operation.state}, and records may remain. See: synod operation show ${operation.id}`,
    )
}
