// Puts the command and the broker, with the libraries that they use, into one folder that needs only Node: dist/synod. A broker is
// ready in half the time when it does not look for 500 modules. Tests of single modules run what transpile.mjs writes. Tests of processes
// run this folder, and the packages contain it.
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { decode } from '@jridgewell/sourcemap-codec'
import { build } from 'esbuild'
import { bundleConsole } from '../console/bundle.mjs'

// esbuild's process inherits this. It lives for a second, and would spend a quarter of that on collecting garbage.
process.env.GOGC ??= 'off'

const OUT = 'dist/synod'
/** The compiled libraries that go into the folder. A broker syncs folders, which Windows does not allow. */
const NATIVE = {
  'classic-level': ['linux-x64', 'linux-arm64', 'darwin-x64+arm64'],
  bufferutil: ['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64'],
}
const PLATFORMS = 'Brokers run on Linux (x64, or arm64 with glibc), on macOS, and on Windows inside WSL'
const UNSUPPORTED = `${PLATFORMS}, but LevelDB does not load on`

// `npm start` continues with `exec`, so that signals reach the brokers. The shell of Windows would fail there without a hint.
if (process.platform === 'win32' && process.env.npm_lifecycle_event === 'start') {
  console.error(`${PLATFORMS}. Run wsl --install, and then clone and start Synod there.`)
  process.exit(1)
}

/** Makes these libraries look for their binaries in the folder instead of in node_modules. */
const nativeLibraries = {
  name: 'native libraries',
  setup(bundler) {
    const folderOf = (name) => `require('node:url').fileURLToPath(new URL('native/${name}', bundleUrl))`
    bundler.onLoad({ filter: /bufferutil[\\/]index\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('__dirname', folderOf('bufferutil')),
    }))
    // On another platform this throws, and the broker computes the checksums with zlib and in JavaScript.
    bundler.onLoad({ filter: /@node-rs[\\/]crc32[\\/]index\.js$/ }, () => ({
      contents: `const name = ${folderOf('crc32')} + '/crc32.' + process.platform + '-' + process.arch
      try {
        module.exports = require(name + (process.platform === 'linux' ? '-gnu.node' : '.node'))
      } catch {
        module.exports = require(name + '-musl.node')
      }`,
    }))
    bundler.onLoad({ filter: /classic-level[\\/]binding\.js$/ }, () => ({
      contents: `try {
        module.exports = require('node-gyp-build')(${folderOf('classic-level')})
      } catch (cause) {
        const reason = cause.code === 'ERR_DLOPEN_FAILED' ? ' (' + cause.message.split('\\n')[0] + ')' : ''
        const sentence = '${UNSUPPORTED} ' + process.platform + '-' + process.arch + reason + '.'
        throw Object.assign(new Error(sentence, { cause }), { code: 'unsupported-platform' })
      }`,
    }))
  },
}

/** Zod's 60 translations would be a tenth of the code that each broker parses at its start. */
const englishOnly = {
  name: 'English only',
  setup(bundler) {
    bundler.onLoad({ filter: /zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({ contents: '' }))
  },
}

const brokerBuild = build({
  // A thread runs the second one, so no module imports it.
  entryPoints: ['src/cli/main.ts', 'src/services/log/blocks/parquet-worker.ts'],
  entryNames: '[name]',
  outdir: OUT,
  bundle: true,
  // Each command stays apart, so that none waits for another's code.
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  conditions: ['synod-source', 'module'],
  // Some libraries are CommonJS, and ask for modules of Node.
  banner: {
    js: "import { createRequire as createBundleRequire } from 'node:module'; const bundleUrl = import.meta.url, require = createBundleRequire(bundleUrl);",
  },
  // LICENSES.txt has the licences.
  legalComments: 'none',
  sourcemap: 'external',
  sourcesContent: false,
  metafile: true,
  write: false,
  logLevel: 'warning',
  plugins: [nativeLibraries, englishOnly],
})

/** `synod/testing` is CommonJS, because Jest cannot load anything else by default. */
const testingBuild = build({
  entryPoints: ['src/cli/testing.ts'],
  outfile: `${OUT}/testing.cjs`,
  format: 'cjs',
  platform: 'node',
  target: 'node20',
  define: { 'import.meta.dirname': '__dirname' },
})

/** Reduces a source map to the table that src/cli/process/stack-traces.ts reads. */
function lineTableOf(sourceMap) {
  const { sources, mappings } = JSON.parse(sourceMap)
  // The first position of an indented line only repeats the last one of the line before.
  const starts = decode(mappings).map(([first = [], second = first]) => second)
  return JSON.stringify({
    sources: sources.map((path) => join(OUT, path)),
    indexes: starts.map(([, index = -1]) => index),
    lines: starts.map(([, , line = 0]) => line + 1),
  })
}

/** One character beyond ASCII would make V8 keep the whole file with two bytes per character. */
function inAscii(code) {
  return code.replace(/[\u0080-\uffff]/g, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const [{ metafile, outputFiles }, consoleSources] = await Promise.all([
  brokerBuild,
  bundleConsole(`${OUT}/console.json`),
  testingBuild,
])
for (const { path, text } of outputFiles)
  if (path.endsWith('.map')) writeFileSync(path.replace(/map$/, 'lines'), lineTableOf(text))
  else writeFileSync(path, inAscii(text))
chmodSync(`${OUT}/main.js`, 0o755)
// The packages list the licences of these files.
writeFileSync('dist/bundled.json', JSON.stringify([...Object.keys(metafile.inputs), ...consoleSources]))

// Removed first, because overwriting a binary would crash the brokers that have loaded it.
rmSync(`${OUT}/native`, { recursive: true, force: true })
for (const [name, platforms] of Object.entries(NATIVE)) {
  // On any other platform, npm has compiled the library into build/Release.
  for (const folder of [...platforms.map((platform) => `prebuilds/${platform}`), 'build/Release']) {
    const from = `node_modules/${name}/${folder}`
    if (existsSync(from)) cpSync(from, `${OUT}/native/${name}/${folder}`, { recursive: true })
  }
}
// npm installs this library only for the platform that builds. packaging/npm-package.ts adds the others.
if (existsSync('node_modules/@node-rs'))
  for (const file of readdirSync('node_modules/@node-rs', { recursive: true }))
    if (file.endsWith('.node'))
      cpSync(`node_modules/@node-rs/${file}`, `${OUT}/native/crc32/${basename(file)}`)
cpSync('openapi/openapi.yaml', `${OUT}/openapi.yaml`)
