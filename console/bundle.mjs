// Builds the files that brokers serve below /console/. Each is stored gzipped, and its name contains its hash.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const GZIP_BYTES_MAX = 180_000

const OPTIONS = {
  bundle: true,
  minify: true,
  target: ['es2023', 'chrome123', 'firefox120', 'safari17.5'],
  outdir: 'console',
  entryNames: '[name]-[hash]',
  chunkNames: 'chunk-[hash]',
  charset: 'utf8',
  write: false,
  metafile: true,
  logLevel: 'warning',
}

/** Writes all files into one JSON `file`, by name and as base64. Returns the paths of its sources. */
export async function bundleConsole(file) {
  // These come first, because the page needs the name of the worker.
  const parts = await build({
    ...OPTIONS,
    entryPoints: [
      'worker/worker.ts',
      'shell/theme.ts',
      'style/style.css',
      'style/logo.svg',
      'docs/pages.css',
    ].map((path) => `console/${path}`),
    loader: { '.svg': 'copy' },
  })
  // Built together, the two would share many small chunks, and each costs a request before the first picture.
  const [page, docs] = await Promise.all(
    ['console/main.tsx', 'console/docs/docs.tsx'].map((entry) =>
      build({
        ...OPTIONS,
        entryPoints: [entry],
        format: 'esm',
        splitting: true,
        define: { WORKER_PATH: JSON.stringify(urlOf(parts, 'worker')) },
      }),
    ),
  )

  const files = new Map(
    [parts, page, docs]
      .flatMap(({ outputFiles }) => outputFiles)
      .map(({ path, contents }) => [basename(path), gzipSync(contents)]),
  )
  // The console never loads the files that only the documentation uses.
  const total = [parts, page]
    .flatMap(({ metafile }) => Object.entries(metafile.outputs))
    .filter(([, { entryPoint = '' }]) => !entryPoint.startsWith('console/docs/'))
    .reduce((sum, [path]) => sum + files.get(basename(path)).length, 0)
  if (total > GZIP_BYTES_MAX)
    throw new Error(`The console has ${total} bytes gzipped, and the limit is ${GZIP_BYTES_MAX}.`)
  const filled = (path, result, script) =>
    readFileSync(path, 'utf8')
      .replace('<!-- preloads -->', preloadsOf(result, script))
      .replace(`{${script}}`, urlOf(result, script))
      .replaceAll(/\{(theme|style|pages|logo)\}/g, (_, name) => urlOf(parts, name))
  files.set('index.html', gzipSync(filled('console/index.html', page, 'main')))
  // The broker puts the pages of the documentation into this frame. It serves no name with two dots as a file.
  files.set('docs.template.html', gzipSync(filled('console/docs/template.html', docs, 'docs')))

  const encoded = [...files].map(([name, bytes]) => [name, bytes.toString('base64')])
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify(Object.fromEntries(encoded)))
  return [parts, page, docs].flatMap(({ metafile }) => Object.keys(metafile.inputs))
}

function urlOf({ metafile }, entry) {
  return `/${Object.keys(metafile.outputs).find((path) => path.startsWith(`console/${entry}-`))}`
}

/** Without these links, the browser would learn of an entry's chunks only after loading it. */
function preloadsOf(result, entry) {
  return result.metafile.outputs[urlOf(result, entry).slice(1)].imports
    .filter(({ kind }) => kind === 'import-statement')
    .map(({ path }) => `<link rel="modulepreload" href="/${path}" />`)
    .join('')
}
