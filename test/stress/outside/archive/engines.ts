// DuckDB and Spark read the bucket with the queries that `synod topic files` prints, and with those of the manual.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installedFolder, OUTSIDE, pythonEnvironment, run } from '../prepare.ts'

/** Takes statements that define the view `orders`. It returns the lines of orders.ts, and prints the orders of each country. */
export type Engine = (query: string, folder: string) => Promise<{ lines: string[]; output: string }>

function fromManual(pattern: RegExp): string {
  return pattern.exec(readFileSync(join(OUTSIDE, '../../../docs/guides/archive.md'), 'utf8'))![1]!
}

export function installDuckdb(): Engine {
  const bin = pythonEnvironment('duckdb', join(OUTSIDE, 'archive/requirements.txt'))
  // DuckDB would download its extensions. It checks its makers' signature on these copies, too.
  return (query, folder) =>
    linesFrom(
      bin,
      folder,
      `import duckdb, glob, os, sysconfig
db = duckdb.connect(config={'extension_directory': 'extensions', 'autoinstall_known_extensions': False})
for path in glob.glob(sysconfig.get_path('purelib') + '/duckdb_extension_*/extensions/*/*.duckdb_extension'):
    db.install_extension(path)
db.execute(${JSON.stringify(query)})
print(db.execute(${JSON.stringify(fromManual(/^duckdb .* -c "(.*)"$/m))}).fetchall())
os.mkdir('lines')
db.execute("""COPY (SELECT partition, "offset", decode(key), md5(value) FROM orders) TO 'lines/all.csv' (HEADER false)""")`,
    )
}

export function installSpark(): Engine {
  const bin = pythonEnvironment('spark', join(OUTSIDE, 'archive/spark/requirements.txt'))
  const jars = installedFolder('archive/spark')
  return (query, folder) =>
    linesFrom(
      bin,
      folder,
      `import os
os.environ['SPARK_LOCAL_IP'] = '127.0.0.1'
from pyspark.sql import SparkSession
spark = (SparkSession.builder.master('local[2]').config('spark.ui.enabled', 'false')
    .config('spark.driver.extraClassPath', ${JSON.stringify(`${jars}/*`)}).getOrCreate())
${query}
${fromManual(/^```python\n([^`]+)/m)}
spark.sql('SELECT partition, offset, string(key), md5(value) FROM orders').write.csv('lines')`,
    )
}

/** Runs a Python program that writes CSV files into the folder `lines`. */
async function linesFrom(bin: string, folder: string, program: string): ReturnType<Engine> {
  const lines = join(folder, 'lines')
  rmSync(lines, { recursive: true, force: true })
  writeFileSync(join(folder, 'query.py'), program)
  let output = ''
  const code = await run(join(bin, 'python'), ['query.py'], {
    cwd: folder,
    onText: (text) => (output += text),
  })
  assert.equal(code, 0, output)
  const found = readdirSync(lines)
    .filter((name) => name.endsWith('.csv'))
    .flatMap((name) => readFileSync(join(lines, name), 'utf8').split('\n').slice(0, -1))
  return { lines: found, output }
}
