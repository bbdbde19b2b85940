import assert from 'node:assert/strict'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { billOfMaterials, bundledLibraries } from '../../../packaging/libraries.ts'
import { NODE_VERSION } from '../../../packaging/node-runtime.ts'
import { changelogSection, openSteps, versionProblems } from '../../../packaging/release-checks.ts'
import { VERSION } from '../../../src/base/version.ts'
import { tempDir } from '../../support/temp-dir.ts'

test('all files state the same version, and another one is rejected file by file', () => {
  assert.deepEqual(versionProblems('.', VERSION), [])
  assert.deepEqual(
    versionProblems('.', '99.0.0').map((problem) => problem.split(' ')[0]),
    [
      'package.json',
      'package-lock.json',
      'src/base/version.ts',
      'openapi/openapi.yaml',
      'packaging/helm/synod/Chart.yaml',
      'clients/typescript/package.json',
      'clients/python/pyproject.toml',
      'clients/java/pom.xml',
      'CHANGELOG.md',
    ],
  )
  assert.match(versionProblems('.', 'v1').join(), /is not a version/)
})

test('publishing needs a dated changelog, a recorded data folder, and a clean, tagged commit', (t) => {
  const root = tempDir(t)
  writeFileSync(
    join(root, 'CHANGELOG.md'),
    '# Changelog\n\n## 0.3.0 (unreleased)\n\nNew.\n\n## 0.2.0 (2027-01-31)\n\n### Fixed\n\nOld.\n',
  )
  cpSync('LICENSE', join(root, 'test/system/upgrade/recordings/0.2.0.tgz'))
  assert.equal(changelogSection(root, '0.2.0')?.text, '### Fixed\n\nOld.')
  assert.deepEqual(
    openSteps(root, '0.2.0', (command) => (command === 'tag' ? 'v0.2.0' : '')),
    [],
  )
  assert.equal(openSteps(root, '0.3.0', (command) => (command === 'tag' ? '' : ' M README.md')).length, 4)
})

test('the bill of materials lists the code in the bundle, and nothing else', () => {
  const text = JSON.stringify(billOfMaterials(bundledLibraries()))
  for (const purl of ['npm/ws@', 'npm/%40hono/node-server@', 'github/google/leveldb@'])
    assert.ok(text.includes(`pkg:${purl}`), purl)
  assert.doesNotMatch(text, /browser-level|esbuild/)
})

test('the image and the Debian package use the same major version of Node', () => {
  assert.equal(
    /NODE_IMAGE=node:(\d+)-/.exec(readFileSync('Dockerfile', 'utf8'))?.[1],
    NODE_VERSION.split('.')[0],
  )
})
