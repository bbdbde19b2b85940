import { readFileSync } from 'node:fs'
import { BASE_URL } from '../../../src/api/http/docs/served.ts'
import { curlOf, wscatOf } from '../../snippets/curl.ts'
import { LANGUAGES, type Language } from '../../snippets/languages.ts'
import { exampleCall } from '../example-call.ts'
import type { ApiResponse, Operation } from '../openapi.ts'
import type { Api, Schemas } from './api.ts'
import { exampleFile, type ExampleName } from './examples.ts'
import { fieldsHtml, fieldsMarkdown, fieldsOf, parameterField, sampleOf, type Field } from './fields.ts'
import { anchorOf, codeBlock, heading, html, prose, type Html } from './html.ts'
import type { Page } from './layout.ts'
import { problemTable } from './problem-pages.ts'
import { FRAMES_PATH, methodBadge } from './reference.ts'

const PLACES = { path: 'Path parameters', query: 'Query parameters', header: 'Request headers' }
/** The operations that the clients have a method of their own for, and the programs that show it. */
const EXAMPLES: Readonly<Record<string, ExampleName>> = {
  produceRecord: 'producer',
  produceBatch: 'producer',
  ingestRecords: 'bulk',
  subscribeTopic: 'subscriber',
  openSession: 'subscriber',
  fetchNext: 'worker',
  fetchRecords: 'worker',
}
const CLIENTS = ['typescript', 'python', 'go', 'java'] as const

interface Snippet {
  readonly language: Language
  readonly code: string
}

/** With `needsKey`, the example call sends a key. */
export function operationPage(operation: Operation, { schemas, commonCodes }: Api, needsKey: boolean): Page {
  const { operationId, method, path, summary, responses } = operation
  const snippets = snippetsOf(operation, needsKey)
  const { description, needs } = textsOf(operation)
  const inputs = inputsOf(operation, schemas)
  const successes = Object.entries(responses).filter(([status]) => Number(status) < 400)
  const errors = operation['x-problems'] ?? []
  const outputs = successes.map(([status, response], index) => {
    const isRepeated = successes.slice(0, index).some(([, earlier]) => bodyOf(earlier) === bodyOf(response))
    return outputOf(status, response, isRepeated, schemas)
  })
  const sample = sampleResponse(successes, schemas)
  // The data for the "Try it" dialog, which is embedded in the page.
  const trial = JSON.stringify({
    operation: { ...operation, responses: Object.fromEntries(successes) },
    needsKey,
  })

  const article = html`<h1>${summary}</h1>
    <p class="endpoint">${methodBadge(method)}<code>${path}</code><span data-trial="${trial}"></span></p>
    <div class="split">
      <div class="prose">
        <p>${prose(description)}</p>
        ${operationId === 'openSession' && html`<p>See <a href="${FRAMES_PATH}">the frames</a> and <a href="/docs/sessions">how a session works</a>.</p>`}
        <p class="needs">${prose(needs)} <a href="/docs/access">About access</a></p>
      </div>
      <div class="examples">
        ${snippetTabs(snippets)}
        ${
          sample &&
          html`<figure>
            <figcaption>Shape of the response</figcaption>
            ${codeBlock(sample, 'json')}
          </figure>`
        }
      </div>
      <div class="prose">
        ${inputs.map(
          ({ title, note, fields }) =>
            html`${heading(2, anchorOf(title), title)}${note !== '' && html`<p>${prose(note)}</p>`}${fields.length > 0 && fieldsHtml(fields, 'required')}`,
        )}
        ${heading(2, 'responses', 'Responses')}${outputs.map(outputHtml)}${heading(2, 'errors', 'Errors')}
        ${errors.length > 0 && problemTable(errors)}
        <p>
          Any request can ${errors.length > 0 && 'also '}fail with a
          <a href="/docs/api#errors">common error</a>.
        </p>
      </div>
    </div>`
  const markdown = [
    `# ${summary}\n\n    ${method} ${path}\n\n${description} ${needs}\n\n\`\`\`sh\n${snippets[0]?.code}\n\`\`\`\n`,
    ...inputs.map(
      ({ title, note, fields }) => `## ${title}\n\n${note && `${note}\n\n`}${fieldsMarkdown(fields)}`,
    ),
    ...outputs.map(
      ({ status, note, fields, headers }) =>
        `## Response ${status}\n\n${note}\n\n${fieldsMarkdown([...fields, ...headers])}`,
    ),
    `## Errors\n\n${[...errors, ...commonCodes].map((code) => `\`${code}\``).join(', ')}. See /problems/{code}.\n`,
  ].join('\n')
  const examples = Object.fromEntries(snippets.map(({ language, code }) => [language, code]))
  return { title: summary, article, markdown, json: { ...operation, examples } }
}

/** Splits an operation's OpenAPI description from its closing "Needs …" sentence, which names the required grants. */
export function textsOf({ description }: Operation): { description: string; needs: string } {
  const [, rest, needs] = /^(.*) (Needs (?:`|credentials).*)$/s.exec(description) ?? []
  return { description: rest ?? description, needs: needs ?? 'Needs no credentials.' }
}

function snippetsOf(operation: Operation, needsKey: boolean): Snippet[] {
  const call = { ...exampleCall(operation, BASE_URL), needsKey }
  const command = {
    language: 'curl',
    code: '101' in operation.responses ? wscatOf(call) : curlOf(call),
  } as const
  const name = EXAMPLES[operation.operationId]
  if (name === undefined) return [command]
  const programOf = (file: string) =>
    readFileSync(file, 'utf8')
      .trimEnd()
      .replace(/http:\/\/localhost:8080(.), .http:\/\/localhost:8081./, `${BASE_URL}$1`)
  return [command, ...CLIENTS.map((language) => ({ language, code: programOf(exampleFile(language, name)) }))]
}

function inputsOf({ parameters = [], requestBody }: Operation, schemas: Schemas) {
  const inputs = Object.entries(PLACES).flatMap(([place, title]) => {
    const fields = parameters.filter((each) => each.in === place).map((each) => parameterField(each, schemas))
    return fields.length === 0 ? [] : [{ title, note: '', fields }]
  })
  const [type, content] = Object.entries(requestBody?.content ?? {})[0] ?? []
  if (requestBody === undefined || type === undefined) return inputs
  const note = `\`${type}\`${requestBody.required === true ? '' : ', optional'}. ${requestBody.description ?? ''}`
  const body = { title: 'Body', note: note.trim(), fields: fieldsOf(content?.schema ?? {}, schemas) }
  // Request headers are rarely needed, so they come last.
  const isHeaders = ({ title }: { title: string }) => title === PLACES.header
  return [...inputs.filter((each) => !isHeaders(each)), body, ...inputs.filter(isHeaders)]
}

interface Output {
  readonly status: string
  readonly note: string
  readonly fields: readonly Field[]
  readonly headers: readonly Field[]
}

function outputOf(status: string, response: ApiResponse, isRepeated: boolean, schemas: Schemas): Output {
  const [type, content] = Object.entries(response.content ?? {})[0] ?? []
  const body = type === undefined || type === 'application/json' ? '' : ` The type is \`${type}\`.`
  const headers = Object.entries(response.headers ?? {})
  return {
    status,
    note: response.description + (isRepeated && type !== undefined ? ' The body has the same fields.' : body),
    fields: isRepeated ? [] : fieldsOf(content?.schema ?? {}, schemas),
    headers: headers.map(([name, header]) => parameterField({ name, ...header }, schemas)),
  }
}

function outputHtml({ status, note, fields, headers }: Output): Html {
  return html`<p class="response"><b>${status}</b><span>${prose(note)}</span></p>
    ${fields.length > 0 && fieldsHtml(fields, 'optional')}
    ${
      headers.length > 0 &&
      html`<details>
        <summary>Headers of ${status}</summary>
        ${fieldsHtml(headers, 'optional')}
      </details>`
    }`
}

function bodyOf({ content }: ApiResponse): string {
  return JSON.stringify(content ?? {})
}

function sampleResponse(
  successes: readonly (readonly [string, ApiResponse])[],
  schemas: Schemas,
): string | undefined {
  const content = successes.map(([, response]) => response.content?.['application/json']).find(Boolean)
  const text = content && JSON.stringify(content.example ?? sampleOf(content.schema ?? {}, schemas), null, 2)
  return text === '{}' ? undefined : text?.replaceAll(/\[\s+(\S+)\s+\]/g, '[$1]')
}

/** Radio buttons choose the language, so the tabs work without a script. */
function snippetTabs(snippets: readonly Snippet[]): Html {
  const tabs = snippets.map(
    ({ language, code }, index) =>
      html`<label
          ><input
            type="radio"
            name="language"
            value="${LANGUAGES[language]}"
            ${index === 0 && 'checked'}
          />${LANGUAGES[language]}</label
        >${codeBlock(code, language)}`,
  )
  const clients = CLIENTS.map(
    (name, index) => html`${index > 0 && ', '}<a href="/docs/${name}">${LANGUAGES[name]}</a>`,
  )
  return html`<div class="snippets" role="group" aria-label="Example call">${tabs}</div>
    ${snippets.length > 1 && html`<p class="muted">To install a client and give it a key: ${clients}.</p>`}`
}
