import type { Call, Scalar } from '../snippets/call.ts'
import type { Operation } from './openapi.ts'

/** Optional query parameters for the example call of each operation, so that it returns something or shows its purpose. */
const QUERIES: Readonly<Record<string, Call['query']>> = {
  produceRecord: { key: 'ada' },
  readTopic: { from: 'earliest', limit: 10 },
  readPage: { from: 'earliest', limit: 10 },
  streamTopic: { from: 'earliest' },
  followEvents: { from: 'earliest' },
  subscribeTopic: { from: 'earliest' },
  fetchNext: { mode: 'queue' },
  fetchRecords: { mode: 'queue' },
}
const STREAMS = ['text/event-stream', 'application/x-ndjson']

/** A call of the operation with the example values of the OpenAPI document. */
export function exampleCall(operation: Operation, baseUrl: string): Call {
  const { operationId, method, path, parameters = [], requestBody } = operation
  const required = (place: string) =>
    Object.fromEntries(
      parameters
        .filter((each) => each.in === place && each.required === true)
        .map(({ name, schema }) => [name, schema.example as Scalar]),
    )
  const [type, content] = Object.entries(requestBody?.content ?? {})[0] ?? []
  const example = content?.example ?? content?.schema?.example
  return {
    baseUrl,
    method,
    path,
    params: required('path'),
    query: { ...required('query'), ...QUERIES[operationId] },
    headers: { 'Content-Type': type },
    body: typeof example === 'string' ? example : JSON.stringify(example),
    isStream: STREAMS.includes(responseTypeOf(operation) ?? ''),
  }
}

function responseTypeOf({ responses }: Operation): string | undefined {
  const successes = Object.entries(responses).filter(([status]) => status.startsWith('2'))
  return successes.flatMap(([, { content = {} }]) => Object.keys(content))[0]
}
