// Builds the console and the documentation that brokers serve. The name of a script or style contains its hash.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const OPTIONS = {
  bundle: true,
  minify: true,
  conditions: ['synod-source', 'module'],
  target: ['es2023', 'chrome123', 'firefox120', 'safari17.5'],
  outdir: 'console',
  entryNames: '[name]-[hash]',
  chunkNames: 'chunk-[hash]',
  charset: 'utf8',
  write: false,
  metafile: true,
  logLevel: 'warning',
}

/** Writes everything into one JSON `file`, which src/api/http/docs/built-files.ts reads. Returns the paths of its sources. */
export async function bundleConsole(file) {
  const scripts = bundleScripts()
  const [{ files, inputs }, pages] = await Promise.all([
    scripts,
    renderDocs(scripts.then(({ frame }) => frame)),
  ])
  for (const [name, text] of pages) files.set(name, gzipSync(text))
  const encoded = [...files].map(([name, bytes]) => [name, bytes.toString('base64')])
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify(encoded))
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
  const parts = await build({
    ...OPTIONS,
    entryPoints: ['shell/theme.ts', 'style/style.css', 'style/logo.svg', 'docs/pages.css'].map(
      (path) => `console/${path}`,
    ),
    loader: { '.svg': 'copy' },
  })
  // The page and its worker share the filter's code. The documentation would share many small chunks, and each costs a request.
  const [page, docs] = await Promise.all(
    [['console/main.tsx', 'console/worker/worker.ts'], ['console/docs/docs.tsx']].map((entryPoints) =>
      build({
        ...OPTIONS,
        entryPoints,
        format: 'esm',
        splitting: true,
      }),
    ),
  )

  const files = new Map(
    [parts, page, docs]
      .flatMap(({ outputFiles }) => outputFiles)
      .map(({ path, contents }) => [basename(path), gzipSync(contents, { level: 9 })]),
  )
  const filled = (path, result, script) =>
    readFileSync(path, 'utf8')
      .replace('<!-- preloads -->', preloadsOf(result, script))
      .replaceAll(/\{(main|worker|docs)\}/g, (_, name) => urlOf(result, name))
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
