import createFetchClient, { type Client, type ClientOptions } from 'openapi-fetch'
import type { components, paths } from './generated/schema.ts'
import type { Problem } from './problem.ts'
import type { Receipt, RecordInput, SynodRecord } from './records.ts'
import type { Schedule, ScheduleReceipt } from './schedules.ts'

export type { components, operations, paths } from './generated/schema.ts'

/** Every call of the API, typed by its document: `api.GET('/v1/topics/{topic}', {params: {path: {topic: 'orders'}}})`. */
export function createApi(baseUrl: string, options: Omit<ClientOptions, 'baseUrl'> = {}): Client<paths> {
  return createFetchClient<paths>({ ...options, baseUrl })
}

/** Yields each page of a list: `pages((query) => load({ ...query, prefix }))`. */
export async function* pages<Page extends { readonly nextPageToken?: string }>(
  load: (query: { pageToken?: string }) => Promise<Page>,
): AsyncGenerator<Page, void, void> {
  for (let query = {}; ;) {
    const page = await load(query)
    yield page
    if (page.nextPageToken === undefined) return
    query = { pageToken: page.nextPageToken }
  }
}

/** The schemas of the API, such as `Schemas['Topic']`. */
export type Schemas = components['schemas']
type Fits<Given extends Wanted, Wanted> = Given

/** The hand-written types do not depend on generated code. This fails to compile if they differ from it. */
export type HandWritten = [
  Fits<Schemas['StoredRecord'], SynodRecord>,
  Fits<Schemas['Receipt'], Receipt>,
  Fits<RecordInput, Schemas['RecordInput']>,
  Fits<Schemas['Schedule'], Schedule>,
  Fits<Schemas['ScheduleReceipt'], ScheduleReceipt>,
  Fits<Schemas['Problem'], Problem>,
]
