import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { checkComposeProject } from './compose-project.ts'
import { standInImage } from './containers.ts'
import { check, pythonTool } from './tools.ts'

check('hadolint finds nothing in the Dockerfile', () => {
  const { status, stdout } = spawnSync(pythonTool('hadolint'), ['--no-color', 'Dockerfile'], {
    encoding: 'utf8',
  })
  assert.deepEqual({ status, stdout }, { status: 0, stdout: '' })
})

check('the services of compose.yaml form a closed cluster and print its first key', (t) =>
  checkComposeProject(t, standInImage(t)),
)
