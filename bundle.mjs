// Puts the command and the broker, with the libraries that they use, into a few files: dist/synod. A broker is ready in half the time
// when it does not look for 500 modules. Tests of single modules run what tsc compiles; those of processes run this.
import { build } from 'esbuild'

await build({
  entryPoints: ['src/cli/main.ts', 'src/storage/leveldb/journal-reading.ts'],
  entryNames: '[name]',
  outbase: '.',
  outdir: 'dist/synod',
  bundle: true,
  // Each command stays apart, so that none waits for another's code.
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  sourcemap: true,
  // Compiled for the machine, and found where npm put them.
  external: ['level', 'bufferutil'],
  // Some libraries are CommonJS, and ask for modules of Node.
  banner: {
    js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
  },
  logLevel: 'warning',
})
