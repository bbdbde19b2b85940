import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { test } from 'node:test'

import { DocsIndex, type SearchEntry } from '../../../../console/shell/rank-docs.ts'
import { ERROR_CODES } from '../../../../src/base/error-codes.ts'
import { operationsOf, type ApiDocument } from '../../../../console/docs/openapi.ts'
import { VERSION } from '../../../../src/base/version.ts'
import { manualFiles } from '../../../docs/manual-files.ts'
import { openGateway } from '../support/open-gateway.ts'

const PAGE_BYTES_MAX = 150_000
const WITH_PROGRAMS = /^(?:produce(?:Record|Batch)|ingest|subscribe|openSession|fetch)/
const PAGE_BY_WORD = {
  SSE: 'reading',
  CORS: 'browsers',
  GDPR: 'personal-data',
  DLQ: 'groups',
  TTL: 'topics',
  LLM: 'token-streams',
  authentication: 'access',
  'delayed job': 'schedules',
}

function textOf(html: string): string {
  const entities = { lt: '<', gt: '>', quot: '"', '#39': "'", amp: '&' }
  return html
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/&(lt|gt|quot|#39|amp);/g, (_, name: keyof typeof entities) => entities[name])
}

test('the documentation', async (t) => {
  const { url } = await openGateway(t)
  const get = (path: string, accept = 'text/html') => fetch(url + path, { headers: { accept } })
  const linksOf = (html: string) =>
    [...html.matchAll(/<[^>]* (?:href|src)="([^"]*)"/g)].map(([, href = '']) => href)
  /** Everything that a reader can reach from /docs. */
  const pages = new Map<string, string>()
  const waiting = new Set(['/docs'])
  for (const path of waiting) {
    const response = await get(path)
    assert.equal(response.status, 200, path)
    const text = await response.text()
    if (!/^\/(docs|problems)/.test(path)) continue
    pages.set(path, text)
    for (const link of linksOf(text))
      if (!/^(https?:|#)/.test(link)) waiting.add(new URL(link, url + path).pathname)
  }
  const assertExists = (link: string, from: string): void => {
    const [path = '', anchor] = link.split('#')
    const page = pages.get(path || from)
    assert.ok(
      page?.includes(anchor === undefined ? '<h1>' : `id="${decodeURIComponent(anchor)}"`),
      `${from}: ${link}`,
    )
  }

  await t.test('has no dead anchor, no repeated id, and no heavy page', () => {
    for (const [path, html] of pages) {
      for (const link of linksOf(html)) if (/^(\/docs[^#]*)?#/.test(link)) assertExists(link, path)
      const ids = [...html.matchAll(/<[^>]* id="([^"]*)"/g)].map(([, id]) => id)
      assert.deepEqual(ids, [...new Set(ids)], path)
      assert.ok(html.length < PAGE_BYTES_MAX, `${path} has ${html.length} characters.`)
    }
  })

  await t.test('has every file of docs/, with its examples unchanged', () => {
    for (const file of manualFiles()) {
      const text = textOf(pages.get(`/docs/${basename(file, '.md')}`) ?? '')
      assert.notEqual(text, '', file)
      for (const [, code = ''] of readFileSync(`docs/${file}`, 'utf8').matchAll(/^```\w*\n([^]*?)\n```/gm))
        assert.ok(text.includes(code), `${file}: ${code}`)
    }
  })

  await t.test('shows the programs of examples/ that a page only links to', () => {
    const worker = readFileSync('examples/python/worker.py', 'utf8').trimEnd()
    assert.ok(textOf(pages.get('/docs/python') ?? '').includes(worker))
  })

  await t.test('names source files instead of linking to them', () => {
    assert.match(
      pages.get('/docs/protocol') ?? '',
      /<span class="source" title="src\/consensus\/paxos\/rules.ts">rules.ts</,
    )
  })

  await t.test('shows every operation with its parameters, its grant, and calls to this broker', async () => {
    const operations = operationsOf((await (await get('/openapi.json')).json()) as ApiDocument)
    assert.ok(operations.length > 60)
    for (const { operationId, parameters = [], description } of operations) {
      const html = pages.get(`/docs/api/${operationId}`) ?? ''
      for (const { name } of parameters)
        assert.ok(html.includes(`<code>${name}</code>`), `${operationId}: ${name}`)
      const needs = / (Needs .*)$/.exec(description)?.[1] ?? 'Needs no credentials.'
      assert.ok(textOf(html).includes(needs.replaceAll('`', '')), `${operationId}: ${needs}`)
      const calls = [...html.matchAll(/<pre.*?<\/pre>/gs)].filter(([pre]) => pre.includes(new URL(url).host))
      assert.equal(calls.length, WITH_PROGRAMS.test(operationId) ? 5 : 1, operationId)
    }
    assert.match(
      textOf(pages.get('/docs/api/createTopic') ?? ''),
      /Fields of config\s+\w+[^]*retentionMs[^]*topic-config-differs/,
    )
    assert.ok(textOf(pages.get('/docs/api') ?? '').includes(`Synod API ${VERSION}`))
  })

  await t.test('can be searched', async () => {
    const entries = (await (await get('/docs/search.json')).json()) as SearchEntry[]
    for (const { href } of entries) assertExists(href, 'the index')
    const index = new DocsIndex(entries)
    const found = (query: string) => index.search(query, 3).map(({ entry }) => entry.href)
    for (const code of ERROR_CODES) assert.equal(found(code)[0], `/problems/${code}`)
    assert.equal(found('delete a topic')[0], '/docs/api/deleteTopic')
    assert.equal(found('trimPartition')[0], '/docs/api/trimPartition')
    assert.equal(found('how long are records kept?')[0], '/docs/topics#how-long-records-are-kept')
    const isAnswered = (query: string, names: string) =>
      found(query).some((href) => names.split(' ').includes(href.replace(/^\/docs\/|#.*/g, '')))
    for (const [word, page] of Object.entries(PAGE_BY_WORD)) assert.ok(isAnswered(word, page), word)
    // Each line has a public issue of another project, its title, and the pages that answer it.
    const lines = readFileSync('test/api/http/docs/questions.tsv', 'utf8').trimEnd().split('\n')
    const missed = lines
      .map((line) => line.split('\t'))
      .filter(([, title, names]) => !isAnswered(title!, names!))
    assert.ok(missed.length <= lines.length / 5, missed.join('\n'))
    assert.deepEqual([found('xylophone'), found('(*')], [[], []])
  })
})
