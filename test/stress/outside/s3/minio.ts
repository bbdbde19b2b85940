import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { AwsClient } from 'aws4fetch'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { within } from '../../../support/eventually.ts'
import type { Scope } from '../../../support/runner/scope.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { installedProgram } from '../prepare.ts'

const CREDENTIALS = { accessKeyId: 'synod-test', secretAccessKey: 'not-a-secret' }
const REGION = 'eu-central-1'
const START_MS = 120_000

/** Runs `use` with a server that has one bucket. Meanwhile, the AWS variables of this process name that server. */
export async function withMinio<Result>(
  bucket: string,
  use: (minio: Minio, scope: Scope) => Promise<Result>,
): Promise<Result> {
  const program = installedProgram('minio')
  const hooks: (() => unknown)[] = []
  const scope: Scope = { after: (hook) => hooks.push(hook) }
  const [port] = await freePorts(1, '127.0.0.1', new Set())
  const minio = new Minio(program, tempDir(scope), port!)
  const kill = (): void => void minio.kill()
  const given = takeAwsVariables()
  Object.assign(process.env, minio.variables)
  process.once('exit', kill)
  try {
    await minio.start()
    await minio.call('PUT', bucket)
    return await use(minio, scope)
  } finally {
    process.off('exit', kill)
    await minio.kill()
    for (const hook of hooks.toReversed()) await hook()
    takeAwsVariables()
    Object.assign(process.env, given)
  }
}

/** Removes them from this process, so that no check reaches the account of the person who runs it. */
function takeAwsVariables(): Record<string, string | undefined> {
  const entries = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'))
  for (const [name] of entries) delete process.env[name]
  return Object.fromEntries(entries)
}

/** A real S3 server, which checks signatures and rights. */
export class Minio {
  readonly port: number
  readonly variables
  readonly #program: string
  readonly #folder: string
  #child: ChildProcess | undefined

  constructor(program: string, folder: string, port: number) {
    this.#program = program
    this.#folder = folder
    this.port = port
    this.variables = {
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
      AWS_REGION: REGION,
      AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    }
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  async start(): Promise<void> {
    const env = {
      HOME: this.#folder,
      MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
      MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
      MINIO_SITE_REGION: REGION,
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
    }
    const args = ['server', join(this.#folder, 'data'), '--quiet', '--address', `127.0.0.1:${this.port}`]
    await within(START_MS, () => {
      // The server exits if an outgoing connection has taken its port for a moment.
      this.#child ??= spawn(this.#program, args, { env, stdio: ['ignore', 'ignore', 'inherit'] }).once(
        'exit',
        () => (this.#child = undefined),
      )
      return this.call('GET', '')
    })
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit')
  }

  /** A request with all rights, which must succeed. `path` begins with the bucket. */
  async call(
    method: string,
    path: string,
    body?: string | Buffer<ArrayBuffer>,
  ): Promise<Buffer<ArrayBuffer>> {
    return this.#send('s3', path, { method, body: body ?? null })
  }

  /** The variables for temporary credentials that allow only these actions. */
  async variablesFor(actions: readonly string[]): Promise<Record<string, string>> {
    const Statement = [{ Effect: 'Allow', Action: actions, Resource: ['arn:aws:s3:::*'] }]
    const Policy = JSON.stringify({ Version: '2012-10-17', Statement })
    const body = new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', Policy }).toString()
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    const xml = String(await this.#send('sts', '', { method: 'POST', headers, body }))
    const textOf = (name: string) => new RegExp(`<${name}>([^<]+)`).exec(xml)![1]!
    return {
      AWS_ACCESS_KEY_ID: textOf('AccessKeyId'),
      AWS_SECRET_ACCESS_KEY: textOf('SecretAccessKey'),
      AWS_SESSION_TOKEN: textOf('SessionToken'),
    }
  }

  async #send(service: string, path: string, init: RequestInit): Promise<Buffer<ArrayBuffer>> {
    const client = new AwsClient({ ...CREDENTIALS, region: REGION, service, retries: 3 })
    const response = await client.fetch(`${this.variables.AWS_ENDPOINT_URL}/${path}`, init)
    const bytes = Buffer.from(await response.arrayBuffer())
    if (!response.ok) assert.fail(`${init.method} ${path}: ${response.status} ${String(bytes)}`)
    return bytes
  }
}
