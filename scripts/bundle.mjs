// Puts the command and the broker, with the libraries that they use, into one folder that needs only Node: dist/synod. A broker is
// ready in half the time when it does not look for 500 modules. Tests of single modules run what transpile.mjs writes. Tests of processes
// run this folder, and the packages contain it.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { build, transform } from 'esbuild'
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
    // On another platform this throws, and the broker computes the checksums in JavaScript.
    bundler.onLoad({ filter: /@node-rs[\\/]crc32[\\/]index\.js$/ }, () => ({
      contents: `module.exports = require(${folderOf('crc32')} + '/' + process.platform + '-' + process.arch + '.node')`,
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

const FOR_NODE = {
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  conditions: ['synod-source', 'module'],
  metafile: true,
  // Some libraries are CommonJS, and ask for modules of Node.
  banner: {
    js: "import { createRequire } from 'node:module'; const bundleUrl = import.meta.url, require = createRequire(bundleUrl);",
  },
  logLevel: 'warning',
}

/**
 * Large libraries that few processes load. Each becomes one minified file. The main build would leave them unminified, and split them at
 * each dynamic import.
 */
const APART = [
  { imported: '.*/aws-library.ts', entry: 'src/base/object-store/aws-library.ts', file: 'aws-library.js' },
  // A thread runs this one, so no module imports it.
  { entry: 'src/services/log/blocks/parquet-worker.ts', file: 'parquet-worker.js' },
  {
    imported: '.*/json-schema/validator.ts',
    entry: 'src/base/json-schema/validator.ts',
    file: 'schema-validator.js',
  },
]
const apartBuilds = APART.map(({ entry, file }) =>
  build({
    ...FOR_NODE,
    entryPoints: [entry],
    outfile: `${OUT}/${file}`,
    mainFields: ['module', 'main'],
    minify: true,
  }),
)
const librariesApart = {
  name: 'libraries apart',
  setup(bundler) {
    for (const { imported, file } of APART.filter((each) => 'imported' in each))
      bundler.onResolve({ filter: new RegExp(`^${imported}$`) }, () => ({
        path: `./${file}`,
        external: true,
      }))
  },
}

const brokerBuild = build({
  ...FOR_NODE,
  entryPoints: ['src/cli/main.ts'],
  entryNames: '[name]',
  outbase: '.',
  outdir: OUT,
  // Each command stays apart, so that none waits for another's code.
  splitting: true,
  plugins: [nativeLibraries, englishOnly, librariesApart],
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

const [{ metafile }, apart, consoleSources] = await Promise.all([
  brokerBuild,
  Promise.all(apartBuilds),
  bundleConsole(`${OUT}/console.json`),
  testingBuild,
])
// Comments are a tenth of the compressed code, and esbuild drops them only with the whitespace. The second pass brings the lines
// back, which stack traces need. LICENSES.txt has the licences.
const withoutComments = async (code) =>
  (await transform((await transform(code, { minifyWhitespace: true, legalComments: 'none' })).code)).code
// One character beyond ASCII would make V8 keep the whole file with two bytes per character.
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
await Promise.all(
  Object.keys(metafile.outputs).map(async (file) => {
    const code = await withoutComments(readFileSync(file, 'utf8'))
    writeFileSync(file, code.replace(/[\u0080-\uffff]/g, escaped))
  }),
)
// The packages list the licences of these files.
writeFileSync(
  'dist/bundled.json',
  JSON.stringify([
    ...Object.keys(Object.assign({}, metafile.inputs, ...apart.map((each) => each.metafile.inputs))),
    ...consoleSources,
  ]),
)

// Removed first, because overwriting a binary would crash the brokers that have loaded it.
rmSync(`${OUT}/native`, { recursive: true, force: true })
for (const [name, platforms] of Object.entries(NATIVE)) {
  // On any other platform, npm has compiled the library into build/Release.
  for (const folder of [...platforms.map((platform) => `prebuilds/${platform}`), 'build/Release']) {
    const from = `node_modules/${name}/${folder}`
    if (existsSync(from)) cpSync(from, `${OUT}/native/${name}/${folder}`, { recursive: true })
  }
}
// npm installs this library only for the platform that builds.
const crc32 = existsSync('node_modules/@node-rs')
  ? readdirSync('node_modules/@node-rs', { recursive: true })
  : []
const crc32Binary = crc32.find((file) => /crc32\.[\w-]+\.node$/.test(file))
if (crc32Binary !== undefined)
  cpSync(
    `node_modules/@node-rs/${crc32Binary}`,
    `${OUT}/native/crc32/${process.platform}-${process.arch}.node`,
  )
cpSync('openapi/openapi.yaml', `${OUT}/openapi.yaml`)
