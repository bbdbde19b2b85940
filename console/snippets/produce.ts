import type { Call } from './call.ts'
import { curlOf } from './curl.ts'
import { produce as go } from './go.ts'
import { produce as java } from './java.ts'
import type { Language } from './languages.ts'
import { produce as python } from './python.ts'
import { produce as typescript } from './typescript.ts'

const WRITERS = { curl: curlOf, typescript, python, go, java }

/** A program that stores the same record as a call of `produceRecord`. The call names its topic in `params`. */
export function produceSnippet(language: Language, call: Call): string {
  return WRITERS[language](call)
}
