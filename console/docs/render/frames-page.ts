import type { Frame, SessionApi } from './api.ts'
import { fieldsHtml, fieldsMarkdown, fieldsOf, sampleOf } from './fields.ts'
import { anchorOf, codeBlock, heading, html, prose, table } from './html.ts'
import type { Page } from './layout.ts'

const TITLE = 'WebSocket frames'

export function framesPage({
  description,
  clientFrames,
  brokerFrames,
  closeCodes,
  schemas,
}: SessionApi): Page {
  const shown = ({ name, schema, example }: Frame) => ({
    name,
    description: schema.description ?? '',
    fields: fieldsOf(schema, schemas),
    example: example ?? sampleOf(schema, schemas),
  })
  const senders = [
    { title: 'From the client', frames: clientFrames.map(shown), mark: 'required' },
    { title: 'From the broker', frames: brokerFrames.map(shown), mark: 'optional' },
  ] as const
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
      ...senders.flatMap(({ title, frames }) => [
        { level: 2, id: anchorOf(title), text: title },
        ...frames.map(({ name }) => ({ level: 3, id: name, text: name })),
      ]),
      { level: 2, id: 'close-codes', text: 'Close codes' },
    ],
    article: html`<h1>${TITLE}</h1>
      <div class="prose">
        <p>${prose(description)}</p>
        <p>
          <a href="/docs/sessions">WebSocket sessions</a> explains the rules. You can
          <a href="/docs/api/openSession">open a session</a> and send frames yourself.
        </p>
        ${senders.map(section)} ${heading(2, 'close-codes', 'Close codes')}
        ${table(
          ['Code', 'Meaning'],
          closeCodes.map(({ code, reason }) => [code, prose(reason)]),
        )}
      </div>`,
    markdown: [
      `# ${TITLE}\n\n${description}\n`,
      ...senders.flatMap(({ title, frames }) => [
        `## ${title}\n`,
        ...frames.map(
          ({ name, description, fields }) => `### ${name}\n\n${description}\n\n${fieldsMarkdown(fields)}`,
        ),
      ]),
      `## Close codes\n\n${closeCodes.map(({ code, reason }) => `- ${code}: ${reason}\n`).join('')}`,
    ].join('\n'),
    json: { client: senders[0].frames, broker: senders[1].frames, closeCodes },
  }
}
