import { etag } from 'hono/etag'

import { ERROR_CODES, SynodError } from '../../errors.ts'
import { suggestName } from '../../types/did-you-mean.ts'
import type { Endpoint } from '../api/endpoint.ts'
import { honoEndpoint } from '../api/hono-endpoint.ts'
import type { RequestContext } from '../server/context.ts'
import { preferredType } from './accept.ts'
import { PAGE_POLICY, type PageFormats } from './html.ts'
import { isErrorCode, problemIndex, problemPage } from './problem-pages.ts'
import { referencePage, type ApiDocument } from './reference.ts'
import { startPage } from './start-page.ts'

/** Pages change only with the broker's version. Browsers revalidate them after this time. */
const MAX_AGE_S = 300
/** The first type is the default for clients that accept anything, such as curl. */
const TYPES = ['text/markdown', 'text/html', 'application/json'] as const
const FORMATS = { 'text/markdown': 'markdown', 'text/html': 'html', 'application/json': 'json' } as const

/** The pages for people. They are hidden from the OpenAPI document, because generated clients do not need them. */
export function pageEndpoints(document: () => object): Endpoint[] {
  let reference: string | undefined
  return [
    page('/', startPage),
    page('/docs', () => (reference ??= referencePage(document() as ApiDocument))),
    page('/problems', problemIndex),
    page('/problems/{code}', ({ params: [code = ''] }) => {
      if (isErrorCode(code)) return problemPage(code)
      const suggestion = suggestName(code, ERROR_CODES)
      throw new SynodError('not-found', `There is no error code '${code.slice(0, 80)}'.`, {
        hint:
          suggestion === undefined ? 'See /problems for all codes.' : `Did you mean /problems/${suggestion}?`,
      })
    }),
  ]
}

/** `render` returns either HTML, or several formats from which the Accept header chooses. */
function page(path: string, render: (context: RequestContext) => string | PageFormats): Endpoint {
  return honoEndpoint({
    route: {
      method: 'get',
      path,
      hide: true,
      operationId: path,
      tags: ['management'],
      access: 'public',
      summary: 'Show a page',
      description: 'Documentation for people.',
      middleware: etag(),
      responses: { 200: { description: 'The page.' } },
    },
    handle: (c) => {
      const content = render(c.env)
      // Cross-origin responses have additional headers, so caches must keep them apart.
      if (typeof content === 'string') return c.body(content, 200, headersOf('text/html', 'Origin'))
      const type = preferredType(c.req.header('accept'), TYPES)
      return c.body(content[FORMATS[type]], 200, headersOf(type, 'Origin, Accept'))
    },
  })
}

function headersOf(type: string, vary: string): Record<string, string> {
  return {
    'Content-Type': type === 'application/json' ? type : `${type}; charset=utf-8`,
    'Content-Security-Policy': PAGE_POLICY,
    'Referrer-Policy': 'no-referrer',
    'Cache-Control': `max-age=${MAX_AGE_S}`,
    Vary: vary,
  }
}
