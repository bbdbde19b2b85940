import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

export interface Flight {
  readonly date: string
  readonly delay: number
  readonly distance: number
  readonly origin: string
  readonly destination: string
}

/** Public data of the US Bureau of Transportation Statistics and the US Geological Survey, as vega-datasets 3.2.1 has it. */
const dataset = (name: string): Buffer => gunzipSync(readFileSync(`test/support/datasets/${name}.gz`))

/** 20,000 real flights. */
export function flights(): Flight[] {
  return JSON.parse(dataset('flights-20k.json').toString()) as Flight[]
}

/** Sends a request such as `PUT /v1/topics/a` with a JSON body, and expects success. */
export async function ask(
  url: string,
  request: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<unknown> {
  const [method = '', path = ''] = request.split(' ')
  const response = await fetch(url + path, {
    method,
    headers: { 'Content-Type': 'application/json', ...headers },
    body: body === undefined ? null : JSON.stringify(body),
  })
  const text = await response.text()
  assert.ok(response.ok, `${request}: ${text}`)
  return text === '' ? undefined : JSON.parse(text)
}

export function produceFlights(
  url: string,
  some: readonly Flight[],
  headers?: Record<string, string>,
): Promise<unknown> {
  const records = some.map((value) => ({ key: value.origin, value }))
  return ask(url, 'POST /v1/topics/flights/batches', { records }, headers)
}

/** Creates the topics flights, quakes, greetings and images with some records, and the group `delays` on flights. */
export async function createSampleData(url: string): Promise<void> {
  const topics = { flights: 6, quakes: 3, greetings: 1, images: 1 }
  await Promise.all(
    Object.entries(topics).map(([name, partitions]) => ask(url, `PUT /v1/topics/${name}`, { partitions })),
  )
  await produceFlights(url, flights().slice(0, 1_000))
  const { features } = JSON.parse(dataset('earthquakes.json').toString()) as { features: unknown[] }
  await ask(url, 'POST /v1/topics/quakes/batches', {
    records: features.slice(0, 50).map((value) => ({ value, headers: { source: 'usgs' } })),
  })
  await fetch(`${url}/v1/topics/greetings/records`, { method: 'POST', body: 'hello' })
  const image = {
    method: 'POST',
    headers: { 'Content-Type': 'image/png' },
    body: readFileSync('docs/pictures/election.png'),
  }
  await fetch(`${url}/v1/topics/images/records`, image)
  await ask(url, 'PUT /v1/topics/flights/groups/delays', { mode: 'queue' })
}
