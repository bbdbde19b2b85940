import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { connect as connectSecure } from 'node:tls'
import { installedProgram } from '../outside/prepare.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import type { Containers } from './containers.ts'
import { NAMESPACE } from './pod.ts'
import { printed, type Started } from './processes.ts'

/** The host of the control plane, and of the Job's pods. */
export const CONTROL = 'control'
export const API_PORT = 6443
export const SLOW_MS = 300_000
const TOKEN = 'token-of-the-test'
const CONTROLLERS = 'statefulset,job,disruption,garbagecollector,serviceaccount,root-ca-cert-publisher'

/** Connects each client of a Unix socket to the address in its first bytes, which lets the test into the private network. */
const RELAY = `
  net.createServer((client) => client.on('error', () => {}).once('data', (target) => {
    const server = net.connect(...String(target).split(' ')).on('error', () => client.destroy())
    server.on('connect', () => client.write('.', () => client.pipe(server).pipe(client)))
  })).listen(process.argv[1], () => console.log('ready'))`

/** A real etcd, API server and controller manager in the containers' network. */
export class ControlPlane {
  readonly #containers: Containers
  readonly #folder: string

  private constructor(containers: Containers, folder: string) {
    this.#containers = containers
    this.#folder = folder
  }

  static async start(t: TestContext, containers: Containers): Promise<ControlPlane> {
    const plane = new ControlPlane(containers, tempDir(t))
    const file = (name: string, content?: string): string => {
      if (content !== undefined) writeFileSync(join(plane.#folder, name), content)
      return join(plane.#folder, name)
    }
    const run = (...command: string[]) => containers.startOutside(CONTROL, command)
    const apiServer = installedProgram('kube-apiserver')
    const address = containers.addressOf(CONTROL)
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    const key = file('accounts.key', String(privateKey.export({ type: 'pkcs1', format: 'pem' })))
    const settings = {
      'current-context': 'test',
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      clusters: [
        {
          name: 'test',
          cluster: { server: `https://${address}:${API_PORT}`, 'insecure-skip-tls-verify': true },
        },
      ],
      users: [{ name: 'test', user: { token: TOKEN } }],
    }
    await printed(run(process.execPath, '-e', RELAY, file('relay')), /ready/)
    run(installedProgram('etcd'), '--data-dir', file('etcd'))
    const server = run(
      apiServer,
      '--etcd-servers=http://127.0.0.1:2379',
      `--advertise-address=${address}`,
      `--cert-dir=${plane.#folder}`,
      `--token-auth-file=${file('tokens', `${TOKEN},test,test,system:masters\n`)}`,
      '--authorization-mode=RBAC',
      '--service-cluster-ip-range=10.96.0.0/24',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      // It passes the labels of a binding on to the pod, which is the default since Kubernetes 1.35.
      '--feature-gates=PodTopologyLabelsAdmission=true',
    )
    await within(SLOW_MS, () =>
      plane.call('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } }),
    ).catch(() => assert.fail(server.err()))
    run(
      join(dirname(apiServer), 'kube-controller-manager'),
      `--kubeconfig=${file('kubeconfig', JSON.stringify(settings))}`,
      `--controllers=${CONTROLLERS}`,
      `--root-ca-file=${file('apiserver.crt')}`,
      '--leader-elect=false',
      '--secure-port=0',
    )
    await within(SLOW_MS, () =>
      plane.call('GET', `/api/v1/namespaces/${NAMESPACE}/configmaps/kube-root-ca.crt`),
    )
    return plane
  }

  helm(...args: string[]): Started {
    const access = ['--kubeconfig', join(this.#folder, 'kubeconfig'), '--namespace', NAMESPACE]
    return this.#containers.startOutside(CONTROL, [installedProgram('helm'), ...access, ...args])
  }

  /** Calls the API server as an administrator. */
  async call<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const url = `https://${this.#containers.addressOf(CONTROL)}:${API_PORT}${path}`
    return JSON.parse(await this.send(method, url, { token: TOKEN, type, body })) as Answer
  }

  /** Sends a request to an IP address of the private network. Rejects with the status and the body unless it succeeds. */
  async send(
    method: string,
    url: string,
    {
      token = '',
      type = 'application/json',
      body,
    }: { token?: string; type?: string; body?: object | undefined } = {},
  ): Promise<string> {
    const { protocol, hostname, port } = new URL(url)
    const signal = AbortSignal.timeout(30_000)
    const socket = connect({ path: join(this.#folder, 'relay'), signal })
    socket.write(`${port} ${hostname}`)
    await Promise.race([
      once(socket, 'data'),
      once(socket, 'close').then(() => assert.fail(`${url} is down.`)),
    ])
    const content = JSON.stringify(body ?? {})
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': type,
      'content-length': body === undefined ? 0 : content.length,
    }
    const createConnection = () =>
      protocol === 'http:' ? socket : connectSecure({ socket, rejectUnauthorized: false })
    const sent = request(url.replace(/^https/, 'http'), { method, headers, createConnection })
    const [response] = (await once(sent.end(body === undefined ? '' : content), 'response')) as [
      IncomingMessage,
    ]
    const answer = await text(response)
    assert.ok(response.statusCode! < 300, `${response.statusCode} ${answer}`)
    return answer
  }
}
