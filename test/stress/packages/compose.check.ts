import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { check, pythonTool } from './tools.ts'

check('hadolint finds nothing in the Dockerfile', () => {
  const { status, stdout } = spawnSync(pythonTool('hadolint'), ['--no-color', 'Dockerfile'], {
    encoding: 'utf8',
  })
  assert.deepEqual({ status, stdout }, { status: 0, stdout: '' })
})

check('Docker Compose accepts compose.yaml', () => {
  runProgram(installedProgram('docker-compose'), ['--profile', '*', 'config', '--quiet'])
})
