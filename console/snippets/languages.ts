import type { Call } from './call.ts'
import { curlOf } from './curl.ts'
import { goProgram } from './go.ts'
import { javaProgram } from './java.ts'
import { pythonProgram } from './python.ts'
import { typescriptProgram } from './typescript.ts'

/** The languages of snippets with their labels, in the order in which they are offered. */
export const LANGUAGES = {
  curl: 'curl',
  typescript: 'TypeScript',
  python: 'Python',
  go: 'Go',
  java: 'Java',
} as const

export type Language = keyof typeof LANGUAGES

const WRITERS = {
  curl: curlOf,
  typescript: typescriptProgram,
  python: pythonProgram,
  go: goProgram,
  java: javaProgram,
}

/** A program that stores the same record as a call of `produceRecord`. The call names its topic in `params`. */
export function produceSnippet(language: Language, call: Call): string {
  return WRITERS[language](call)
}
