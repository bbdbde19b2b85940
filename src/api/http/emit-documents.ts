import { writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

import { TOOL_TAGS } from './api/endpoint.ts'
import { asyncapiDocument } from './docs/asyncapi.ts'
import { openapiDocument, toYaml } from './docs/document.ts'
import { ENDPOINTS } from './routes/index.ts'

/** `npm run generate -- api`: writes the checked-in documents to the given folder (default: openapi). */
const folder = process.argv[2] ?? 'openapi'
for (const [name, text] of [
  ['openapi.yaml', toYaml(openapiDocument(ENDPOINTS))],
  ['tools.yaml', toYaml(openapiDocument(ENDPOINTS, TOOL_TAGS))],
  ['asyncapi.yaml', toYaml(asyncapiDocument())],
] as const) {
  const file = resolve(folder, name)
  writeFileSync(file, text)
  process.stdout.write(`Wrote ${file}\n`)
}
