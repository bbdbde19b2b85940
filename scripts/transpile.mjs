// Writes each TypeScript module that tests, benchmarks and packaging can load to the same path in dist, without its types.
// `npm run check` checks the types. Modules that have not changed since the last run are left alone.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, posix } from 'node:path'
import { transform } from 'esbuild'

const CLIENT = 'clients/typescript/src'
const { include, compilerOptions } = JSON.parse(readFileSync('tsconfig.json', 'utf8'))
/** The compiler reaches the last two through imports. The build of the container image has only some of these folders. */
const FOLDERS = [...include, 'console', CLIENT].filter((folder) => existsSync(folder))
const RELATIVE_IMPORT = /((?:from |import |import\()"\.[^"]*)\.ts"/g
/** Node 20 cannot load the client's TypeScript source, so imports of the workspace are pointed at its copy in dist. */
const CLIENT_IMPORT = /((?:from |import\()")synod-client(?:\/internal)?(\/[^"]+)?"/g

function modulesIn(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) return /^(?:node_modules$|\.)/.test(entry.name) ? [] : modulesIn(path)
    return /(?<!\.d)\.ts$/.test(path) ? [path] : []
  })
}

async function transpile(source) {
  const output = `dist/${source.replace(/ts$/, 'js')}`
  // Unlike `mtime`, `ctime` also changes when a file is moved to this path.
  if (statSync(output, { throwIfNoEntry: false })?.mtimeMs > statSync(source).ctimeMs) return
  const { code } = await transform(readFileSync(source, 'utf8'), {
    loader: 'ts',
    sourcefile: source,
    target: compilerOptions.target,
    tsconfigRaw: { compilerOptions },
  })
  mkdirSync(dirname(output), { recursive: true })
  const client = posix.relative(dirname(source), CLIENT)
  const toClient = (_, start, path = '/client') => `${start}${client}${path}.js"`
  writeFileSync(output, code.replace(RELATIVE_IMPORT, '$1.js"').replace(CLIENT_IMPORT, toClient))
}

await Promise.all([...new Set(FOLDERS.flatMap(modulesIn))].map(transpile))
