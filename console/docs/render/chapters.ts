import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path/posix'

export interface Source {
  /** The path of the page's Markdown file, relative to the root of the repository. */
  readonly file: string
  readonly name: string
  readonly chapter: string
  /** Its name in the sidebar. */
  readonly label: string
}

/** The pages in reading order. In docs/README.md, each heading begins a chapter, and each list item begins with a page. */
export function sources(): Source[] {
  const [, ...chapters] = readFileSync('docs/README.md', 'utf8').split(/^## /m)
  return chapters.flatMap((text) =>
    [...text.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, label = '', target = '']) => {
      const file = join('docs', target)
      return { file, name: nameOf(file), chapter: text.slice(0, text.indexOf('\n')), label }
    }),
  )
}

function nameOf(file: string): string {
  if (file === 'README.md') return 'introduction'
  return file.startsWith('docs/') ? basename(file, '.md') : basename(dirname(file))
}
