import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { clusterSecretToken, signToken } from '../../../src/services/access/tokens.ts'
import type { TestKey } from '../../system/access/secured-cluster.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import type { TlsCluster } from '../../support/tls/tls-cluster.ts'
import { Caller, type Action, type CallerOptions } from './caller.ts'

/** A topic of one partition, and the callers that use it, at a broker with TLS and keys. */
export class AccessScene {
  readonly topic: string
  readonly callers: Caller[] = []
  /** The grants that all actions need together. */
  readonly grants: readonly string[]
  storedCount = 0
  readonly #program: string
  readonly #cluster: TlsCluster
  readonly #secret: Buffer
  readonly #servers: Server[] = []

  constructor(program: string, cluster: TlsCluster, topic: string) {
    this.topic = topic
    this.grants = [`produce:${topic}`, `read:${topic}`, 'join:g']
    this.#program = program
    this.#cluster = cluster
    this.#secret = Buffer.from(cluster.secret, 'hex')
  }

  get #broker() {
    return this.#cluster.brokers[0]!
  }

  start(action: Action, options: Partial<CallerOptions>): Caller {
    const { url, certificates } = this.#broker
    const caller = new Caller(this.#program, this.topic, action, {
      url,
      caFile: certificates.caFile,
      ...options,
    })
    this.callers.push(caller)
    return caller
  }

  async admin(request: string, body?: object): Promise<unknown> {
    const [method = '', path = ''] = request.split(' ')
    const { status, text } = await tlsCall(this.#broker.url + path, {
      method,
      ca: this.#broker.certificates.ca,
      headers: {
        authorization: `Bearer ${clusterSecretToken(this.#secret)}`,
        'content-type': 'application/json',
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    assert.ok(status < 300, text)
    return JSON.parse(text)
  }

  async createApiKey(grants = this.grants, limits = {}): Promise<TestKey> {
    const created = await this.admin('POST /v1/api-keys', { name: 'app', grants, limits })
    const { id, secret } = created as { id: string; secret: string }
    return { id, key: secret }
  }

  /** Signed here, so that its lifetime may be negative. */
  token({ id }: TestKey, expiresInMs: number, grants?: readonly string[]): string {
    return signToken(this.#secret, {
      kind: 'token',
      keyId: id,
      grants,
      expiresAtMs: Date.now() + expiresInMs,
    })
  }

  async issueCertificate(
    commonName: string,
  ): Promise<{ readonly certFile: string; readonly keyFile: string }> {
    const { cert, key } = await this.#cluster.authority.issue({ commonName })
    const path = join(dirname(this.#broker.secretFile), commonName)
    writeFileSync(`${path}.pem`, cert)
    writeFileSync(`${path}.key`, key)
    return { certFile: `${path}.pem`, keyFile: `${path}.key` }
  }

  async store(key?: string): Promise<void> {
    await this.admin(`POST /v1/topics/${this.topic}/records${key === undefined ? '' : `?key=${key}`}`, {})
    this.storedCount++
  }

  /** A way to the broker that counts its connections, and so shows whether a client has reconnected. */
  async countingProxy(): Promise<{ readonly url: string; connectionCount: number }> {
    const proxy = { url: '', connectionCount: 0 }
    const port = await this.listen(
      createServer({ noDelay: true }, (near) => {
        proxy.connectionCount++
        const far = connect({ port: this.#broker.publicPort, host: '127.0.0.1', noDelay: true })
        near
          .on('error', () => far.destroy())
          .pipe(far)
          .on('error', () => near.destroy())
          .pipe(near)
      }),
    )
    return Object.assign(proxy, { url: `https://127.0.0.1:${port}` })
  }

  /** Returns the port. The server is closed with the scene. */
  async listen(server: Server): Promise<number> {
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }

  close(): void {
    for (const caller of this.callers) caller.kill()
    for (const server of this.#servers) server.close()
  }
}
