import { BASE_URL } from '../../../src/api/http/docs/served.ts'
import { VERSION } from '../../../src/base/version.ts'
import { codeBlock, heading, html } from './html.ts'
import type { Page, Sidebar } from './layout.ts'

const ADDRESSES = [
  ['/docs', 'the manual'],
  ['/docs/api', 'API reference'],
  ['/openapi.yaml', 'OpenAPI document, for generating clients'],
  ['/problems', 'error codes and what to do about them'],
  ['/v1/topics', 'list of topics'],
  ['/v1/cluster', 'cluster status'],
  ['/metrics', 'Prometheus metrics'],
] as const

const CARDS = [
  [
    '/docs/tour',
    'Take the tour',
    'Store records, kill a broker, and see that nothing is lost. It takes five minutes.',
  ],
  ['/docs/api', 'Call the API', 'See every operation as a curl command, and try it against this cluster.'],
  [
    '/docs/production',
    'Go to production',
    'One page leads from your laptop to three machines with TLS and API keys.',
  ],
] as const

/** The page at `/`: commands to try against this broker, and links. */
export function startPage(chapters: Sidebar['groups'], autoCreateTopics: boolean): Page {
  const topic = `${BASE_URL}/v1/topics/greetings`
  const steps: readonly (readonly [about: string, line: string])[] = [
    ...(autoCreateTopics ? [] : [['Create a topic:', `curl -X PUT ${topic}`] as const]),
    ['Store a record:', `curl -d hello ${topic}/records`],
    ['Read it, then wait for more:', `curl -N '${topic}/stream?from=earliest'`],
    [
      `In your browser’s developer tools, at ${BASE_URL}/docs:`,
      `new WebSocket('${topic.replace('http', 'ws')}/subscribe?from=earliest').onmessage = (e) => console.log(e.data)`,
    ],
  ]
  const article = html`<h1>Synod <span class="faint">${VERSION}</span></h1>
    <p class="intro">
      A durable message log that you use with curl and a browser. Write events with an HTTP POST, then read
      them live or replay them from any point.
    </p>
    <div class="cards">
      ${CARDS.map(([href, name, about]) => html`<a class="panel" href="${href}"><b>${name}</b>${about}</a>`)}
    </div>
    <div class="prose">
      ${heading(2, 'first-record', 'Your first record')}
      <ol class="steps">
        ${steps.map(([about, line]) => html`<li>${about}${codeBlock(line, line.startsWith('curl') ? 'sh' : 'js')}</li>`)}
      </ol>
      ${heading(2, 'manual', 'The manual')}
    </div>
    <div class="chapters">
      ${chapters.map(
        ({ name, links }) =>
          html`<div>
            <h3>${name}</h3>
            ${links.map(({ href, label }) => html`<a href="${href}">${label}</a>`)}
          </div>`,
      )}
      <div>
        <h3>For programs</h3>
        ${ADDRESSES.slice(2).map(([path]) => html`<a href="${path}"><code>${path}</code></a>`)}
      </div>
    </div>`
  return {
    title: 'Documentation',
    article,
    markdown: [
      `# Synod ${VERSION}`,
      ...steps.map(([about, line]) => `${about}\n\n    ${line}`),
      `${ADDRESSES.map(([path, about]) => `- ${path}: ${about}`).join('\n')}\n`,
    ].join('\n\n'),
    json: { name: 'Synod', version: VERSION, addresses: Object.fromEntries(ADDRESSES) },
  }
}

/** The page at `/docs`. Its text forms also list the pages of the manual. */
export function homePage(chapters: Sidebar['groups'], autoCreateTopics: boolean): Page {
  const page = startPage(chapters, autoCreateTopics)
  const lists = chapters.map(
    ({ name, links }) =>
      `\n## ${name}\n\n${links.map(({ href, label }) => `- ${href}: ${label}\n`).join('')}`,
  )
  return {
    ...page,
    markdown: page.markdown + lists.join(''),
    json: { ...(page.json as object), manual: chapters },
  }
}
