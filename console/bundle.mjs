// Builds the console and the documentation that brokers serve. Each file is stored gzipped, and the name of a script or style
// contains its hash.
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
  const scripts = bundleScripts()
  const [{ files, inputs }, site] = await Promise.all([
    scripts,
    renderDocs(scripts.then(({ frame }) => frame)),
  ])
  // Brokers unzip these pages themselves, so speed matters more than size.
  for (const [name, text] of site) files.set(name, gzipSync(text, { level: 3 }))
  const encoded = [...files].map(([name, bytes]) => [name, bytes.toString('base64')])
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify(Object.fromEntries(encoded)))
  return inputs
}

/** Node 20 cannot run TypeScript, so the renderer is bundled first. It runs here while esbuild works in its own process. */
async function renderDocs(frame) {
  const outfile = 'dist/render-docs.mjs'
  await build({
    entryPoints: ['console/docs/render/site.ts'],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
  })
  const { renderSite } = await import(`../${outfile}`)
  return renderSite(frame)
}

async function bundleScripts() {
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
  return {
    files,
    frame: filled('console/docs/template.html', docs, 'docs'),
    inputs: [parts, page, docs].flatMap(({ metafile }) => Object.keys(metafile.inputs)),
  }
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
