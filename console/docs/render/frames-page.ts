import type { ApiDocument } from '../openapi.ts'
import { CLOSE_CODE, CLOSE_REASONS } from '../../../src/api/http/ws/close-code.ts'
import { frameSchemaName } from '../../../src/api/http/ws/session/session-frames.ts'
import { CLIENT_EXAMPLES, CLIENT_MESSAGES, SERVER_MESSAGES, SESSION_DESCRIPTION } from '../../../src/api/http/docs/asyncapi.ts'
import { openapiDocument } from '../../../src/api/http/docs/document.ts'
import { fieldsHtml, fieldsMarkdown, fieldsOf, sampleOf } from './fields.ts'
import { anchorOf, codeBlock, heading, html, prose, table } from './html.ts'
import type { Page } from './layout.ts'

const TITLE = 'WebSocket frames'
const SENDERS = [
  { title: 'From the client', names: CLIENT_MESSAGES, mark: 'required' },
  { title: 'From the broker', names: SERVER_MESSAGES, mark: 'optional' },
] as const

let schemas: ApiDocument['components']['schemas'] | undefined

export function frameOf(name: string) {
  schemas ??= (openapiDocument([]) as ApiDocument).components.schemas
  const schema = schemas[frameSchemaName(name)] ?? {}
  const example = (CLIENT_EXAMPLES as Record<string, unknown>)[name] ?? sampleOf(schema, schemas)
  return { name, description: schema.description ?? '', fields: fieldsOf(schema, schemas), example }
}

export function framesPage(): Page {
  const senders = SENDERS.map((sender) => ({ ...sender, frames: sender.names.map(frameOf) }))
  const closings = Object.entries(CLOSE_CODE).map(([name, code]) => {
    const reason = CLOSE_REASONS[name as keyof typeof CLOSE_CODE]
    return { code, reason: `${reason.replace(/^./, (letter) => letter.toUpperCase())}.` }
  })
  const section = ({ title, frames, mark }: (typeof senders)[number]) =>
    html`${heading(2, anchorOf(title), title)}
    ${frames.map(
      ({ name, description, fields, example }) =>
        html`${heading(3, name, html`<code>${name}</code>`)}
          <p>${prose(description)}</p>
          ${codeBlock(JSON.stringify(example), 'json')}
          <details>
            <summary>Fields of ${name}</summary>
            ${fieldsHtml(fields, mark)}
          </details>`,
    )}`
  return {
    title: TITLE,
    headings: [
      ...senders.flatMap(({ title, names }) => [
        { level: 2, id: anchorOf(title), text: title },
        ...names.map((name) => ({ level: 3, id: name, text: name })),
      ]),
      { level: 2, id: 'close-codes', text: 'Close codes' },
    ],
    article: () =>
      html`<h1>${TITLE}</h1>
        <div class="prose">
          <p>${prose(SESSION_DESCRIPTION)}</p>
          <p>
            <a href="/docs/sessions">WebSocket sessions</a> explains the rules. You can
            <a href="/docs/api/openSession">open a session</a> and send frames yourself.
          </p>
          ${senders.map(section)} ${heading(2, 'close-codes', 'Close codes')}
          ${table(
            ['Code', 'Meaning'],
            closings.map(({ code, reason }) => [code, prose(reason)]),
          )}
        </div>`,
    markdown: [
      `# ${TITLE}\n\n${SESSION_DESCRIPTION}\n`,
      ...senders.flatMap(({ title, frames }) => [
        `## ${title}\n`,
        ...frames.map(
          ({ name, description, fields }) => `### ${name}\n\n${description}\n\n${fieldsMarkdown(fields)}`,
        ),
      ]),
      `## Close codes\n\n${closings.map(({ code, reason }) => `- ${code}: ${reason}\n`).join('')}`,
    ].join('\n'),
    json: { client: senders[0]?.frames, broker: senders[1]?.frames, closeCodes: closings },
  }
}
