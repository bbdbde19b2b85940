/** The languages of snippets with their labels, in the order in which they are offered. */
export const LANGUAGES = {
  curl: 'curl',
  typescript: 'TypeScript',
  python: 'Python',
  go: 'Go',
  java: 'Java',
} as const

export type Language = keyof typeof LANGUAGES
