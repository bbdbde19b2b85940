import { ERROR_CODES, ERRORS } from '../../../src/base/error-codes.ts'
import type { SearchEntry } from '../../shell/search-entry.ts'
import type { Route } from '../../../src/api/http/api/endpoint.ts'
import { HTTP_STATUS } from '../../../src/api/http/problem.ts'
import { CLIENT_MESSAGES, SERVER_MESSAGES } from '../../../src/api/http/docs/asyncapi.ts'
import { frameOf } from './frames-page.ts'
import { manual } from './manual.ts'
import { FRAMES_PATH, operationPath } from './reference.ts'

/** Everything that the finder searches in the documentation. */
export function searchIndex(routes: readonly Route[]): SearchEntry[] {
  const entries: SearchEntry[] = [
    ...manual().sections,
    ...routes.map((route) => ({
      kind: 'API' as const,
      title: route.summary,
      alias: route.operationId,
      context: `${route.method.toUpperCase()} ${route.path}`,
      href: operationPath(route),
      text: route.description,
    })),
    ...[...CLIENT_MESSAGES, ...SERVER_MESSAGES].map(frameOf).map(({ name, description }) => ({
      kind: 'API' as const,
      title: `The ${name} frame`,
      context: 'WebSocket',
      href: `${FRAMES_PATH}#${name}`,
      text: description,
    })),
    ...ERROR_CODES.map((code) => ({
      kind: 'Error' as const,
      title: code,
      context: `${HTTP_STATUS[code]} ${ERRORS[code].title}`,
      href: `/problems/${code}`,
      text: ERRORS[code].cause,
    })),
  ]
  return entries.map((entry) => ({ ...entry, text: entry.text.replaceAll('`', '') }))
}
