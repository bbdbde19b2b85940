// Builds the console and the documentation that brokers serve. The name of a script or style contains its hash.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const GZIP_BYTES_MAX = 188_000
/** Larger blocks make the package smaller, but a broker decompresses a whole block to get one page. */
const BLOCK_BYTES = 3_000_000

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

/** Calls of `createElement` need no property `children`, so they are smaller than those that tsconfig.json asks for. */
const CLASSIC_JSX = {
  tsconfigRaw: {
    compilerOptions: { jsx: 'react', jsxFactory: 'createElement', jsxFragmentFactory: 'Fragment' },
  },
  inject: ['preact'],
}

/** Writes everything into one JSON `file`, which src/api/http/docs/built-files.ts describes. Returns the paths of its sources. */
export async function bundleConsole(file) {
  const scripts = bundleScripts()
  const [{ files, inputs }, pages] = await Promise.all([
    scripts,
    renderDocs(scripts.then(({ frame }) => frame)),
  ])
  const encoded = [...files].map(([name, bytes]) => [name, bytes.toString('base64')])
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify({ files: Object.fromEntries(encoded), blocks: blocksOf(pages) }))
  return inputs
}

function blocksOf(pages) {
  const blocks = []
  for (const [name, text] of pages) {
    if ((blocks.at(-1)?.size ?? Infinity) >= BLOCK_BYTES) blocks.push({ size: 0, texts: [], ranges: [] })
    const block = blocks.at(-1)
    const start = block.size
    block.size += Buffer.byteLength(text)
    block.texts.push(text)
    block.ranges.push([name, start, block.size])
  }
  // A higher quality would take many seconds.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 }
  return blocks.map(({ texts, ranges }) => ({
    brotli: brotliCompressSync(texts.join(''), { params }).toString('base64'),
    pages: ranges,
  }))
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
  // Its binary is loaded only now, so that `npm start` can first explain an unsupported platform.
  const { minifySync } = await import('oxc-minify')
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
        ...CLASSIC_JSX,
      }),
    ),
  )

  const files = new Map(
    [parts, page, docs]
      .flatMap(({ outputFiles }) => outputFiles)
      .map(({ path, contents }) => [
        basename(path),
        gzipSync(shrunk(path, contents, minifySync), { level: 9 }),
      ]),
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
      .replaceAll(/\{(main|worker|docs)\}/g, (_, name) => urlOf(result, name))
      .replaceAll(/\{(theme|style|pages|logo)\}/g, (_, name) => urlOf(parts, name))
  files.set('index.html', gzipSync(filled('console/index.html', page, 'main')))
  return {
    files,
    frame: filled('console/docs/template.html', docs, 'docs'),
    inputs: [parts, page, docs].flatMap(({ metafile }) => Object.keys(metafile.inputs)),
  }
}

/** A second minifier saves another 2.5% of what browsers load, mostly by choosing names that compress better. */
function shrunk(path, contents, minifySync) {
  if (!path.endsWith('.js')) return contents
  const options = { module: true, compress: { target: OPTIONS.target } }
  const { code, errors } = minifySync(path, Buffer.from(contents).toString(), options)
  if (errors.length > 0) throw new Error(`Minifying ${path} failed: ${errors[0].message}`)
  return code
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
