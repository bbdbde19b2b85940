import { ERROR_CODES } from '../../../../base/errors.ts'
import type { SearchEntry } from './search-entry.ts'
import type { Route } from '../../api/endpoint.ts'
import { PROBLEMS } from '../../problem.ts'
import { CLIENT_MESSAGES, SERVER_MESSAGES } from '../asyncapi.ts'
import { frameOf } from './frames-page.ts'
import { manual } from './manual.ts'
import { CAUSES } from './problem-texts.ts'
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
      context: `${PROBLEMS[code].status} ${PROBLEMS[code].title}`,
      href: `/problems/${code}`,
      text: CAUSES[code],
    })),
  ]
  return entries.map((entry) => ({ ...entry, text: entry.text.replaceAll('`', '') }))
}
