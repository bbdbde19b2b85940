import type { RequestContext } from '../server/context.ts'
import { html, page } from './html.ts'
import type { PageFormats } from './problem-pages.ts'

const ADDRESSES = [
  ['/docs', 'the whole API, to read'],
  ['/openapi.yaml', 'the same, to generate a client'],
  ['/problems', 'what each error means and what to do'],
  ['/v1/topics', 'the topics'],
  ['/v1/cluster', 'the brokers and who leads'],
  ['/metrics', 'for Prometheus'],
] as const

/**
 * What a person or a program finds at the address of a broker alone: lines to try, as this client would send them, and
 * where to read on. `makesTopics`: producing to an unknown topic creates it.
 */
export function startPage({ host, options: { version, autoCreateTopics } }: RequestContext): PageFormats {
  const topic = `//${host}/v1/topics/greetings`
  const steps: readonly (readonly [about: string, line: string])[] = [
    ...(autoCreateTopics ? [] : [['Create a topic:', `curl -X PUT http:${topic}`] as const]),
    ['Store a record:', `curl -d hello http:${topic}/records`],
    ['Read it, then wait for more:', `curl -N 'http:${topic}/stream?from=earliest'`],
    [
      `In the console of a browser, at http://${host}:`,
      `new WebSocket('ws:${topic}/subscribe?from=earliest').onmessage = (e) => console.log(e.data)`,
    ],
  ]
  return {
    html: page(
      'Synod',
      html`<h1>Synod ${version}</h1>
        ${steps.map(
          ([about, line]) =>
            html`<p>${about}</p>
              <pre><code>${line}</code></pre>`,
        )}
        <table>
          ${ADDRESSES.map(
            ([path, about]) =>
              html`<tr>
                <td><a href="${path}">${path}</a></td>
                <td>${about}</td>
              </tr>`,
          )}
        </table>`,
    ),
    markdown: [
      `# Synod ${version}`,
      ...steps.map(([about, line]) => `${about}\n\n    ${line}`),
      `${ADDRESSES.map(([path, about]) => `- ${path}: ${about}`).join('\n')}\n`,
    ].join('\n\n'),
    json: JSON.stringify({ name: 'Synod', version, addresses: Object.fromEntries(ADDRESSES) }),
  }
}
