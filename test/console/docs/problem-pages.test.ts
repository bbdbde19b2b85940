import assert from 'node:assert/strict'
import { describe, test } from 'node:test'

import { ERROR_CODES, ERRORS } from '../../../src/base/error-codes.ts'
import { problemSchema } from '../../../src/api/http/api/schemas.ts'
import { problemIndex, problemPage } from '../../../console/docs/render/problem-pages.ts'

const SECTIONS = ['What happened', 'What to do', 'Is it safe to retry?', 'Example']

interface PageJson {
  readonly code: string
  readonly retryable: boolean
  readonly retry: string
  readonly happened: string
  readonly todo: string
  readonly example: {
    readonly request: string
    readonly problem: { readonly code: string; readonly instance: string }
  }
}

describe('the page of a problem', () => {
  for (const code of ERROR_CODES)
    test(`says of ${code} what happened, what to do, whether to retry, and shows one`, () => {
      const forms = problemPage(code)
      for (const section of SECTIONS) {
        assert.ok(forms.article.html.includes(`>${section}</a></h2>`), section)
        assert.ok(forms.markdown.includes(`\n## ${section}\n`), section)
      }
      const page = forms.json as PageJson
      assert.equal(page.code, code)
      assert.ok(page.happened.length > 30 && page.todo.length > 20)
      assert.equal(page.retry.startsWith('Yes.'), ERRORS[code].retryable)
      const problem = problemSchema.parse(page.example.problem)
      assert.equal(problem.code, code)
      assert.match(page.example.request, /^(curl|head) /)
    })

  test('is listed in the index, which has no other entries', () => {
    const { article, markdown, json } = problemIndex()
    const { items } = json as { items: { code: string; status: number }[] }
    assert.deepEqual(items.map(({ code }) => code).sort(), [...ERROR_CODES].sort())
    for (const code of ERROR_CODES) {
      assert.ok(article.html.includes(`href="/problems/${code}"`))
      assert.ok(markdown.includes(`(/problems/${code})`))
    }
  })
})
