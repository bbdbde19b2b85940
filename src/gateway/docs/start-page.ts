import { hintUrl, type RequestContext } from '../server/context.ts'
import { html, page, table, type PageFormats } from './html.ts'

const ADDRESSES = [
  ['/docs', 'API reference'],
  ['/openapi.yaml', 'OpenAPI document, for generating clients'],
  ['/problems', 'error codes and what to do about them'],
  ['/v1/topics', 'list of topics'],
  ['/v1/cluster', 'cluster status'],
  ['/metrics', 'Prometheus metrics'],
] as const

/** The page at `/`: commands to try against this broker, and links. */
export function startPage({
  ports,
  host,
  options: { version, autoCreateTopics },
}: RequestContext): PageFormats {
  const url = hintUrl({ ports, host })
  const topic = `${url}/v1/topics/greetings`
  const steps: readonly (readonly [about: string, line: string])[] = [
    ...(autoCreateTopics ? [] : [['Create a topic:', `curl -X PUT ${topic}`] as const]),
    ['Store a record:', `curl -d hello ${topic}/records`],
    ['Read it, then wait for more:', `curl -N '${topic}/stream?from=earliest'`],
    [
      `In a browser console at ${url}:`,
      `new WebSocket('${topic.replace('http', 'ws')}/subscribe?from=earliest').onmessage = (e) => console.log(e.data)`,
    ],
  ]
  const links = ADDRESSES.map(([path, about]) => [html`<a href="${path}">${path}</a>`, about])
  return {
    html: page(
      'Synod',
      html`<h1>Synod ${version}</h1>
        ${steps.map(
          ([about, line]) =>
            html`<p>${about}</p>
              <pre><code>${line}</code></pre>`,
        )}
        ${table([], links)}`,
    ),
    markdown: [
      `# Synod ${version}`,
      ...steps.map(([about, line]) => `${about}\n\n    ${line}`),
      `${ADDRESSES.map(([path, about]) => `- ${path}: ${about}`).join('\n')}\n`,
    ].join('\n\n'),
    json: JSON.stringify({ name: 'Synod', version, addresses: Object.fromEntries(ADDRESSES) }),
  }
}
