import { isErrorCode } from '../../../src/base/error-codes.ts'
import type { ErrorCode } from '../../../src/base/errors.ts'
import type { Call } from '../../snippets/call.ts'
import { exampleCall, signatureOf } from '../example-call.ts'
import { LANGUAGES, type Language } from '../../snippets/languages.ts'
import { operationsOf, type ApiDocument, type ApiResponse, type Operation } from '../openapi.ts'
import { operationSnippet } from '../../snippets/operation.ts'
import type { Endpoint } from '../../../src/api/http/api/endpoint.ts'
import { COMMON_CODES } from '../../../src/api/http/api/responses.ts'
import { needsText, openapiDocument } from '../../../src/api/http/docs/document.ts'
import { fieldsHtml, fieldsMarkdown, fieldsOf, parameterField, sampleOf, type Field } from './fields.ts'
import { anchorOf, codeBlock, heading, html, prose, type Html } from './html.ts'
import type { Page } from './layout.ts'
import { problemTable } from './problem-pages.ts'
import { FRAMES_PATH, methodBadge } from './reference.ts'

type Schemas = ApiDocument['components']['schemas']

const PLACES = { path: 'Path parameters', query: 'Query parameters', header: 'Request headers' }
/** Every response has these. */
const COMMON_HEADERS = ['Request-Id', 'Synod-Broker']

/** The whole document takes a quarter of a second to generate, so each page generates only its own part. */
const documents = new Map<Endpoint, ApiDocument>()

export function operationPage(endpoint: Endpoint, baseUrl: string, hasKeys: boolean): Page {
  const { route } = endpoint
  const document = documents.get(endpoint) ?? (openapiDocument([endpoint]) as ApiDocument)
  documents.set(endpoint, document)
  const operation = operationsOf(document)[0]!
  const { schemas } = document.components
  const { method, path, summary, responses } = operation
  const call = { ...exampleCall(operation, baseUrl), needsKey: hasKeys && route.access !== 'public' }
  const snippets = snippetsOf(call, operation)
  const needs = `Needs ${needsText(route.access) ?? 'no credentials'}.`
  const inputs = inputsOf(operation, schemas)
  const successes = Object.entries(responses).filter(([status]) => Number(status) < 400)
  const errors = errorsOf(operation)
  const outputs = successes.map(([status, response], index) => {
    const isRepeated = successes.slice(0, index).some(([, earlier]) => bodyOf(earlier) === bodyOf(response))
    return outputOf(status, response, isRepeated, schemas)
  })
  const sample = sampleResponse(successes, schemas)
  // The dialog "Try it" starts from this.
  const trial = JSON.stringify({
    operation: { ...operation, responses: Object.fromEntries(successes) },
    needsKey: call.needsKey,
  })

  const article = () =>
    html`<h1>${summary}</h1>
      <p class="endpoint">${methodBadge(method)}<code>${path}</code><span data-trial="${trial}"></span></p>
      <div class="split">
        <div class="prose">
          <p>${prose(route.description)}</p>
          ${route.operationId === 'openSession' && html`<p>See <a href="${FRAMES_PATH}">the frames</a> and <a href="/docs/sessions">how a session works</a>.</p>`}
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
    `# ${summary}\n\n    ${method} ${path}\n\n${route.description} ${needs}\n\n\`\`\`sh\n${snippets[0]?.code}\n\`\`\`\n`,
    ...inputs.map(
      ({ title, note, fields }) => `## ${title}\n\n${note && `${note}\n\n`}${fieldsMarkdown(fields)}`,
    ),
    ...outputs.map(
      ({ status, note, fields, headers }) =>
        `## Response ${status}\n\n${note}\n\n${fieldsMarkdown([...fields, ...headers])}`,
    ),
    `## Errors\n\n${[...errors, ...COMMON_CODES].map((code) => `\`${code}\``).join(', ')}. See /problems/{code}.\n`,
  ].join('\n')
  const examples = Object.fromEntries(snippets.map(({ language, code }) => [language, code]))
  return { title: summary, article, markdown, json: { ...operation, examples } }
}

/** The error codes that are particular to the operation. */
function errorsOf({ responses }: Operation): ErrorCode[] {
  return Object.entries(responses)
    .filter(([status]) => Number(status) >= 400)
    .flatMap(([, { description }]) => description.split('`').filter(isErrorCode))
    .filter((code) => !COMMON_CODES.includes(code))
}

function snippetsOf(call: Call, operation: Operation): { language: Language; code: string }[] {
  return (Object.keys(LANGUAGES) as Language[]).flatMap((language) => {
    const code = operationSnippet(language, call, signatureOf(operation))
    return code === undefined ? [] : [{ language, code }]
  })
}

function inputsOf({ parameters = [], requestBody }: Operation, schemas: Schemas) {
  const inputs = Object.entries(PLACES).flatMap(([place, title]) => {
    const fields = parameters.filter((each) => each.in === place).map((each) => parameterField(each, schemas))
    return fields.length === 0 ? [] : [{ title, note: '', fields }]
  })
  const [type, content] = Object.entries(requestBody?.content ?? {})[0] ?? []
  if (requestBody === undefined || type === undefined) return inputs
  const typeText = type === 'application/octet-stream' ? 'Any bytes, with any content type' : `\`${type}\``
  const note = `${requestBody.description ?? ''} ${typeText}${requestBody.required === true ? '' : ', optional'}.`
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
  const headers = Object.entries(response.headers ?? {}).filter(([name]) => !COMMON_HEADERS.includes(name))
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
function snippetTabs(snippets: readonly { language: Language; code: string }[]): Html {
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
  return html`<div class="snippets" role="group" aria-label="Example call">${tabs}</div>`
}
