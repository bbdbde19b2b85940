import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { KEY_TEXT } from '../../../src/services/access/keys.ts'
import { TICKET_TEXT } from '../../../src/services/access/tickets.ts'
import { TOKEN_TEXT } from '../../../src/services/access/tokens.ts'
import { checkAgainstDocument } from '../../api/http/support/document-check.ts'
import type { ClusterAddresses } from '../../support/dev-cluster.ts'
import { startLocalDev, type LocalDevOptions } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, type Answer } from '../api.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'

export interface TestKey {
  readonly id: string
  readonly key: string
}

export interface RequestOptions {
  readonly body?: unknown
  readonly broker?: string
  readonly headers?: Record<string, string>
}

/** Real brokers with a first key. */
export interface SecuredCluster extends ClusterAddresses {
  readonly admin: TestKey
  /** Sends `GET /v1/topics`, or similar, to broker 1 by default, and checks the response against the API document. */
  as(credential: string | undefined, request: string, options?: RequestOptions): Promise<Answer>
  createApiKey(grants: readonly string[], more?: object): Promise<TestKey>
}

export function bearer(credential: string | undefined): Record<string, string> {
  return credential === undefined ? {} : { authorization: `Bearer ${credential}` }
}

/** The cluster secret that `synod dev` keeps in its folder. */
export function devSecret(folder: string): Buffer {
  const file = JSON.parse(readFileSync(join(folder, 'cluster.json'), 'utf8')) as { clusterSecret: string }
  return Buffer.from(file.clusterSecret, 'hex')
}

/** Brokers in this process. */
export function startSecured(t: TestContext, options?: LocalDevOptions) {
  return secured(t, () => startLocalDev(t, options))
}

/** Starts a cluster, and creates its first key. After the test, it searches the brokers' logs for credentials. */
export async function secured<Cluster extends ClusterAddresses>(
  t: TestContext,
  start: () => Promise<Cluster>,
): Promise<Cluster & SecuredCluster> {
  const started: { folder?: string } = {}
  t.after(() => started.folder === undefined || assertNoSecretsLogged(started.folder))
  const cluster = await start()
  started.folder = cluster.folder
  const as: SecuredCluster['as'] = async (credential, request, { body, broker = '1', headers } = {}) => {
    const [method = '', path = ''] = request.split(' ')
    const init = { method, headers: { ...bearer(credential), ...headers } }
    const answer = await call(
      cluster.broker(broker).url,
      path,
      body === undefined ? init : { ...init, body: Buffer.from(JSON.stringify(body)) },
    )
    if (answer.headers.get('content-type')?.includes('json') === true)
      checkAgainstDocument(method, path, { ...answer, text: JSON.stringify(answer.body) })
    return answer
  }
  const create = async (credential: string | undefined, spec: object) => {
    const { status, body } = await as(credential, 'POST /v1/api-keys', { body: spec })
    assert.equal(status, 201, JSON.stringify(body))
    return { id: String(body['id']), key: String(body['secret']) }
  }
  const admin = await create(undefined, { name: 'ops', grants: ['admin'] })
  return {
    ...cluster,
    admin,
    as,
    createApiKey: (grants: readonly string[], more?: object) =>
      create(admin.key, { name: 'app', grants, ...more }),
  }
}

function assertNoSecretsLogged(folder: string): void {
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.log'))) {
    const log = readFileSync(join(folder, name), 'utf8')
    for (const secret of [KEY_TEXT, TOKEN_TEXT, TICKET_TEXT])
      assert.doesNotMatch(log, secret, `${name} contains a secret.`)
  }
}

/** One broker in this process, whose public port has TLS and accepts client certificates. */
export async function startWithCertificates(t: TestContext, allowedOrigins: string) {
  const { authority, caFile, certFile, keyFile } = await TestCertificates.create(tempDir(t))
  const tls = {
    'public.tls.certFile': certFile,
    'public.tls.keyFile': keyFile,
    'public.tls.clientCaFile': caFile,
  }
  const cluster = await startLocalDev(t, {
    brokers: 1,
    flags: { ...tls, allowedOrigins, autoCreateTopics: false },
  })
  return { url: cluster.broker('1').url, authority, secret: devSecret(cluster.folder) }
}
