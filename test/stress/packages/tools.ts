import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { pythonEnvironment, ToolMissing } from '../outside/prepare.ts'

/** A test that is skipped, with the reason, if a tool cannot be installed. With `--all`, it fails instead. */
export function check(name: string, body: (t: TestContext) => void | Promise<void>): void {
  test(name, async (t) => {
    try {
      await body(t)
    } catch (error) {
      if (!(error instanceof ToolMissing) || process.env['TOOLS_REQUIRED'] !== undefined) throw error
      t.skip(`NOT RUN. ${error.message}`)
    }
  })
}

/** The path of the tarball, which main.ts packs once for all checks. */
export function npmTarball(): string {
  return process.env['NPM_TARBALL'] ?? assert.fail('Run this check with `npm run stress -- packages`.')
}

/** The path of hadolint or kubernetes-validate. */
export function pythonTool(name: string): string {
  return join(pythonEnvironment('package-linters', 'test/stress/packages/requirements.txt'), name)
}

/** The path of this version of Node. */
export function nodeProgram(version: string): string {
  const args = ['--yes', '--prefer-offline', `node@${version}`, '-p', 'process.execPath']
  const { status, stdout, stderr } = spawnSync('npx', args, { encoding: 'utf8' })
  if (status !== 0) throw new ToolMissing(`npm could not install Node ${version}: ${stderr.trim()}`)
  return stdout.trim()
}

export function requireRoot(): void {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new ToolMissing('It needs root on Linux, to create namespaces.')
}
