import type { Language } from '../../snippets/languages.ts'

export type ExampleName = 'producer' | 'subscriber' | 'worker' | 'bulk' | 'projection' | 'later' | 'traced'

/** The path of a program in examples/, from the root of the repository. */
export function exampleFile(language: Language, name: ExampleName): string {
  const files = {
    curl: `${name}.sh`,
    typescript: `${name}.mjs`,
    python: `${name}.py`,
    go: `${name}/main.go`,
    java: `${name.replace(/^./, (letter) => letter.toUpperCase())}.java`,
  }
  return `examples/${language}/${files[language]}`
}
