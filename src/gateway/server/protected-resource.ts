import type { Ports } from '../ports.ts'
import type { Problem } from '../problem.ts'

/** RFC 9728. OAuth clients learn from it where to get a token. */
export const RESOURCE_METADATA_PATH = '/.well-known/oauth-protected-resource'

const HOST = /^[\w.:[\]-]{1,255}$/

/** The URL at which the client reached this broker. Clients reject metadata that names another one. */
export function resourceUrl({ cluster }: Ports, host = ''): string {
  const publicUrl = cluster.brokers().find(({ id }) => id === cluster.broker)?.publicUrl ?? 'http://localhost'
  return HOST.test(host) ? `${publicUrl.startsWith('https:') ? 'https' : 'http'}://${host}` : publicUrl
}

/** Points a rejected caller to the metadata, if the cluster accepts JWTs. */
export function withResourceMetadata(problem: Problem, ports: Ports, host: string | undefined): Problem {
  if (problem.status !== 401 && problem.code !== 'forbidden') return problem
  if (!ports.access.issuers().some(({ kind }) => kind === 'jwt')) return problem
  return { ...problem, resourceMetadata: resourceUrl(ports, host) + RESOURCE_METADATA_PATH }
}
