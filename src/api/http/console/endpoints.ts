import { SynodError } from '../../../base/errors.ts'
import type { Endpoint, Route } from '../api/endpoint.ts'
import { sendResponse } from '../server/response.ts'
import { builtFile } from './files.ts'
import { sendBuiltFile } from '../routes/console.ts'

export const CONSOLE_PATH = '/console/'
/** No screen's path looks like this, because topics and groups are one level deeper. */
const FILE_NAME = /^[\w-]+\.\w+$/

/** The route of a page for people. It is hidden from the OpenAPI document, and holds no data that needs a grant. */
export function pageRoute(path: string): Route {
  return {
    method: 'get',
    path,
    hide: true,
    operationId: path,
    tags: ['management'],
    access: 'public',
    summary: 'Show a page',
    description: 'The console or the documentation.',
    responses: { 200: { description: 'The page, or one of its files.' } },
  }
}

export const CONSOLE_ENDPOINTS: readonly Endpoint[] = [
  {
    route: pageRoute('/console'),
    handle: async (_, response) =>
      sendResponse(response, { status: 308, headers: { Location: `.${CONSOLE_PATH}` }, body: '' }),
  },
  {
    route: pageRoute(`${CONSOLE_PATH}*`),
    // An issuer sends the browser back with parameters of its own choice, which only the page reads.
    ignoresQuery: true,
    handle: async (request, response, context) => {
      const rest = context.path.slice(CONSOLE_PATH.length)
      const name = FILE_NAME.test(rest) ? rest : 'index.html'
      // The manual uses the console's styles and scripts, so only the page can be turned off.
      if (name === 'index.html' && context.options.console === 'off')
        throw new SynodError('not-found', 'This broker does not serve the console.', {
          hint: 'Start it with --console on.',
        })
      const gzipped = builtFile(name)
      if (gzipped === undefined)
        throw new SynodError(
          'not-found',
          `This version of the console has no file '${name.slice(0, 100)}'.`,
          {
            hint: 'Reload the page.',
          },
        )
      sendBuiltFile(request, response, context, { name, gzipped })
    },
  },
]
