import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Endpoint } from './endpoint.ts'

interface Match {
  readonly endpoint: Endpoint
  readonly queryNames: readonly string[]
  readonly params: readonly string[]
}

interface PathEntry {
  /** Undefined marks a path parameter. */
  readonly segments: readonly (string | undefined)[]
  readonly routes: Map<string, Omit<Match, 'params'>>
}

/** Finds the endpoint for a method and path. A route that ends in `/*` takes all paths below it that no other route has. */
export class RouteTable {
  readonly #byLength = new Map<number, PathEntry[]>()
  readonly #subtrees: PathEntry[] = []
  /** Most requests of a busy broker go to the same path as the one before. */
  #latest: { readonly method: string; readonly path: string; readonly match: Match } | undefined

  constructor(endpoints: readonly Endpoint[]) {
    for (const endpoint of endpoints) this.#add(endpoint)
  }

  /** Errors: 'not-found', 'method-not-allowed' with `allow`, 'malformed-request'. */
  match(method: string, path: string): Match {
    if (this.#latest?.path !== path || this.#latest.method !== method)
      this.#latest = { method, path, match: this.#match(method, path) }
    return this.#latest.match
  }

  #match(method: string, path: string): Match {
    const segments = path.split('/')
    const entry = this.#find(segments)
    if (entry === undefined) throw new SynodError('not-found', `There is nothing at '${path.slice(0, 300)}'.`)
    const route = entry.routes.get(method === 'HEAD' ? 'GET' : method)
    if (route === undefined) {
      const allow = allowOf(entry)
      const detail = `'${path.slice(0, 300)}' does not support ${method.slice(0, 20)}.`
      throw new SynodError('method-not-allowed', detail, {
        hint: `Use one of: ${allow.join(', ')}.`,
        facts: { allow },
      })
    }
    const params: string[] = []
    for (let index = 0; index < entry.segments.length; index++)
      if (entry.segments[index] === undefined) params.push(decode(segments[index]!))
    return { endpoint: route.endpoint, queryNames: route.queryNames, params }
  }

  /** The methods that a path supports. Empty if the path is unknown. */
  methods(path: string): readonly string[] {
    const entry = this.#find(path.split('/'))
    return entry === undefined ? [] : allowOf(entry)
  }

  #find(segments: readonly string[]): PathEntry | undefined {
    return (
      this.#byLength.get(segments.length)?.find((entry) => isAt(entry, segments)) ??
      this.#subtrees.find(
        (entry) =>
          isAt(entry, segments.slice(0, entry.segments.length)) && segments.length > entry.segments.length,
      )
    )
  }

  #add(endpoint: Endpoint): void {
    const { path, method, request } = endpoint.route
    const segments = path.split('/').map((segment) => (segment.startsWith('{') ? undefined : segment))
    const isSubtree = segments.at(-1) === '*'
    if (isSubtree) segments.pop()
    else if (!this.#byLength.has(segments.length)) this.#byLength.set(segments.length, [])
    const entries = isSubtree ? this.#subtrees : this.#byLength.get(segments.length)!
    const shape = segments.map((segment) => segment ?? '{}').join('/')
    let entry = entries.find((known) => known.segments.map((segment) => segment ?? '{}').join('/') === shape)
    if (entry === undefined) entries.push((entry = { segments, routes: new Map() }))
    const queryNames = request?.query instanceof z.ZodObject ? Object.keys(request.query.shape) : []
    invariant(!entry.routes.has(method.toUpperCase()), 'Two endpoints have the same method and path.')
    entry.routes.set(method.toUpperCase(), { endpoint, queryNames })
  }
}

function isAt(entry: PathEntry, segments: readonly string[]): boolean {
  for (let index = 0; index < segments.length; index++) {
    const segment = entry.segments[index]
    if (segment === undefined ? segments[index] === '' : segment !== segments[index]) return false
  }
  return true
}

function allowOf(entry: PathEntry): string[] {
  const methods = [...entry.routes.keys()]
  return [...methods, ...(methods.includes('GET') ? ['HEAD'] : []), 'OPTIONS']
}

function decode(segment: string): string {
  if (!segment.includes('%')) return segment
  try {
    return decodeURIComponent(segment)
  } catch {
    throw new SynodError('malformed-request', `'${segment.slice(0, 200)}' is not percent-encoded UTF-8.`, {
      hint: 'Write a literal percent sign as %25.',
    })
  }
}
