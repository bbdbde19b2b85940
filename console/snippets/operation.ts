import { headerOf, type Call } from './call.ts'
import { curlOf, wscatOf } from './curl.ts'
import * as go from './go.ts'
import * as java from './java.ts'
import type { Language } from './languages.ts'
import * as python from './python.ts'
import type { RecordInput } from './records.ts'
import { jsonOf, type Signature } from './signature.ts'
import * as typescript from './typescript.ts'

const CLIENTS = { typescript, python, go, java }
const WEBSOCKETS = ['subscribeTopic', 'openSession']
/** The Go client leaves these out, and programs have no use for them. */
const DOCUMENTS = ['getOpenapiJson', 'getOpenapiYaml', 'getAsyncapiJson']

/**
 * A program that makes the call, or undefined if the client has no way to. It uses the client's hand-written method for
 * producing and following, because those retry and reconnect, and the generated API for everything else.
 */
export function operationSnippet(language: Language, call: Call, signature: Signature): string | undefined {
  const { operationId } = signature
  if (language === 'curl') return WEBSOCKETS.includes(operationId) ? wscatOf(call) : curlOf(call)
  const client = CLIENTS[language]
  switch (operationId) {
    case 'produceRecord':
      return client.produce(call)
    case 'produceBatch':
      return client.produceBatch(call, (jsonOf(call) as { records: RecordInput[] }).records)
    case 'ingestRecords':
      return client.ingest(call, linesOf(call), headerOf(call, 'idempotency-key') ?? 'load-1')
    case 'streamTopic':
      return client.read(call, 'stream')
    case 'subscribeTopic':
      return client.read(call, 'subscribe')
    // The clients open a session for each subscription.
    case 'openSession':
      return client.read({ ...call, params: { topic: 'orders' } }, 'subscribe')
    default:
      return DOCUMENTS.includes(operationId) ? undefined : client.generated(call, signature)
  }
}

function linesOf({ body }: Call): RecordInput[] {
  const lines = typeof body === 'string' ? body.trim().split('\n') : []
  return lines.map((line) => JSON.parse(line) as RecordInput)
}
