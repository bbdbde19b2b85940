import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { snippetsOf } from '../../docs/snippets.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { tempDir } from '../../support/temp-dir.ts'

/** How a project runs its first program, and how a clone of it elsewhere installs what has been locked, and runs it again. */
const PROJECTS = {
  typescript: ['cp program producer.mjs; node producer.mjs', 'npm ci; node producer.mjs'],
  python: [
    'python program',
    'python3 -m venv --clear .venv; . .venv/bin/activate; pip install --no-deps -r requirements.txt; pip check; python program',
  ],
  go: ['cp program main.go; go mod tidy; go run .', 'go run -mod=readonly .'],
  // Maven has no lockfile, so a pom takes its place. `cmp` fails for a jar that an earlier run has installed.
  java: [
    'cp program Producer.java; java Producer.java',
    `echo "<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
      <dependencies>$DEPENDENCY</dependencies></project>" >pom.xml
    mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib
    cmp synod-client-*.jar lib/synod-client-*.jar; java -cp 'lib/*' Producer.java`,
  ],
} as const

for (const [language, [first, again]] of Object.entries(PROJECTS))
  test(`the ${language} library installs into an empty project by its README, and then from the lockfile`, async (t) => {
    const readme = readFileSync(`clients/${language}/README.md`, 'utf8')
    const block = (...fences: string[]) => snippetsOf(readme, fences)[0]?.code ?? ''
    const env = { ...process.env, SYNOD: process.cwd(), DEPENDENCY: block('xml') }
    const offsets = async (script: string, cwd: string) =>
      (await promisify(execFile)('sh', ['-ec', script], { cwd, env })).stdout.match(/(?<=stored at \d@).*/g)
    const { url } = (await startDev(t, { brokers: 1 })).broker('1')
    const [project, clone] = [tempDir(t), tempDir(t)]
    writeFileSync(
      join(project, 'program'),
      block(language, 'js').replaceAll(/http:\/\/localhost:808\d/g, url),
    )
    assert.deepEqual(await offsets(block('sh') + first, project), ['0', '1'])
    renameSync(project, clone)
    assert.deepEqual(await offsets(again, clone), ['2', '3'])
  })
