import { createHash, timingSafeEqual } from 'node:crypto'
import { z } from 'zod'
import { isJsonObject } from '../../base/json.ts'
import type { MessageKind } from '../../consensus/paxos/messages.ts'
import { brokerId, groupId } from '../../base/ids.ts'
import { isLoopback } from '../../base/loopback.ts'
import {
  jsonInteger,
  malformedMessage,
  messageFromJson,
  messageToJson,
  parseFields,
} from './codec/message-json.ts'
import { headerText, parseJsonBody, RequestProblem } from './http-messages.ts'
import type { IncomingConnection } from './sockets.ts'
import type { TransportHandlers } from './transport.ts'

/** The message kinds that each endpoint accepts. The first is the default. */
const KINDS_OF_PATH: ReadonlyMap<string, readonly MessageKind[]> = new Map<string, readonly MessageKind[]>([
  ['/internal/v1/paxos/prepare', ['prepare']],
  ['/internal/v1/paxos/accept', ['accept', 'acceptSync']],
  ['/internal/v1/paxos/learn', ['learn']],
  ['/internal/v1/paxos/sync', ['syncRequest', 'syncChunk', 'syncReset', 'syncRequired']],
])

const envelope = z.object({
  group: jsonInteger(0xffffffff).transform(groupId),
  from: jsonInteger(0xffff, 1, 'a broker id from 1 to 65535').transform(brokerId),
})

export function isTypedMessagePath(path: string): boolean {
  return KINDS_OF_PATH.has(path)
}

/** Handles an operator's `{group, from, message}` and returns the core's replies. Throws RequestProblem 400. */
export async function handleTypedMessage(
  path: string,
  body: Buffer,
  handlers: TransportHandlers,
): Promise<{ readonly messages: readonly unknown[] }> {
  const kinds = KINDS_OF_PATH.get(path) ?? []
  const json = parseJsonBody(body)
  if (!isJsonObject(json) || !isJsonObject(json['message'])) {
    const hint = 'For example {"group": 1, "from": 2, "message": {…}}.'
    throw malformedMessage("The body must be an object with 'group', 'from' and 'message'.", hint)
  }
  const { group, from } = parseFields(envelope, json)
  const { message } = json
  const kind = kinds.find((known) => known === (message['kind'] ?? kinds[0]))
  if (kind === undefined)
    throw malformedMessage(`This endpoint takes ${kinds.join(', ')}, not ${JSON.stringify(message['kind'])}.`)
  const replies = await handlers.onTypedMessage(from, group, messageFromJson(kind, message))
  return { messages: replies.map(messageToJson) }
}

/** The request must come from loopback, with the secret in hex as its bearer token. Throws RequestProblem 401 or 403. */
export function authorizeOperator(request: IncomingConnection, secrets: readonly Buffer[]): void {
  if (!isLoopback(request.remoteAddress)) {
    throw new RequestProblem(403, 'Loopback only', 'JSON messages are accepted only from this machine.')
  }
  if (secrets.length === 0) return
  const given = headerText(request.headers, 'authorization') ?? ''
  // Hash both values first, so that timing reveals neither the contents nor the length.
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  if (!secrets.some((secret) => timingSafeEqual(digest(given), digest(`Bearer ${secret.toString('hex')}`)))) {
    const hint = 'Send the cluster secret in hex: Authorization: Bearer <secret>.'
    throw new RequestProblem(401, 'Not authenticated', 'The bearer token is missing or wrong.', hint)
  }
}
