import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import supertest from 'supertest'

import { Gateway } from '../../../../src/api/http/gateway.ts'
import type { GatewayOptions } from '../../../../src/api/http/options.ts'
import { openPorts, type TestPorts } from './test-ports.ts'
import { eventually } from '../../../support/eventually.ts'
import { checkAgainstDocument } from './document-check.ts'
import type { ErrorCode } from '../../../../src/base/errors.ts'
import { HTTP_STATUS } from '../../../../src/api/http/problem.ts'
import { cleanUpAfter } from '../../../support/runner/scope.ts'

export interface Answer {
  readonly status: number
  readonly headers: Headers
  readonly bytes: Buffer
  readonly text: string
  /** Parses the body. */
  json(): unknown
}

/** A problem, as far as tests look at it. */
export interface ProblemBody {
  readonly code: string
  readonly status: number
  readonly detail: string
  readonly hint: string
  readonly retryable: boolean
  readonly sideEffects: string
  readonly requestId: string
  readonly instance: string
  readonly [fact: string]: unknown
}

export interface OpenGateway {
  readonly gateway: Gateway
  readonly ports: TestPorts
  readonly port: number
  readonly url: string
  /** The fields of each logged error. */
  readonly logged: Readonly<Record<string, unknown>>[]
  /** supertest against the gateway's listener. Every response is checked against the OpenAPI document. */
  readonly api: supertest.Agent
  /** The same check with `fetch`, which sends immediately and returns the exact bytes. */
  call(
    method: string,
    path: string,
    more?: { readonly headers?: Record<string, string>; readonly body?: string | Uint8Array },
  ): Promise<Answer>
  /** The same for a call that is expected to fail with this code. */
  refused(
    code: string,
    method: string,
    path: string,
    more?: { readonly headers?: Record<string, string>; readonly body?: string | Uint8Array },
  ): Promise<ProblemBody>
}

/** A gateway with these options in front of a real broker, closed after the test. */
export async function openGateway(
  t: TestContext,
  options: Partial<GatewayOptions> = {},
  givenPorts?: TestPorts,
): Promise<OpenGateway> {
  // The gateway closes before its broker does.
  cleanUpAfter(t, () => gateway.close({ drainMs: 0 }))
  const ports = givenPorts ?? (await openPorts(t))
  const logged: Readonly<Record<string, unknown>>[] = []
  const gateway = new Gateway(ports, {
    version: '0.0.0-test',
    metrics: () => Promise.resolve('synod_up 1\n'),
    log: { info: () => undefined, warn: () => undefined, error: (fields) => void logged.push(fields) },
    ingestSilenceMs: 10,
    fastPath: process.env['SYNOD_FAST_PATH'] !== 'false',
    ...options,
  })
  const { port } = await gateway.listen({ host: '127.0.0.1', port: 0 })
  const url = `http://127.0.0.1:${port}`
  const call: OpenGateway['call'] = async (method, path, more = {}) => {
    const response = await fetch(`${url}${path}`, { method, redirect: 'manual', ...more })
    const bytes = Buffer.from(await response.arrayBuffer())
    const text = bytes.toString('utf8')
    const answer: Answer = {
      status: response.status,
      headers: response.headers,
      bytes,
      text,
      json: () => JSON.parse(text) as unknown,
    }
    checkAgainstDocument(method, path, answer)
    return answer
  }
  const refused: OpenGateway['refused'] = async (code, method, path, more) => {
    const answer = await call(method, path, more)
    const problem = answer.json() as ProblemBody
    assert.equal(problem.code, code, `${method} ${path} answers ${answer.text}`)
    assert.equal(problem.status, answer.status)
    return problem
  }
  return { api: checkedApi(url), gateway, ports, port, url, logged, call, refused }
}

/** supertest against a broker or gateway. Every response is checked against the OpenAPI document. */
export function checkedApi(url: string): supertest.Agent {
  return supertest.agent(url).use((request: supertest.Test) => {
    void request.buffer(true).expect(({ status, headers, text }: supertest.Response) =>
      checkAgainstDocument(request.method, request.url.slice(url.length), {
        status,
        headers: new Headers(headers),
        text: text ?? '', // Undefined for binary bodies.
      }),
    )
  })
}

/** For `expect`: the JSON body has these fields, and possibly others. A RegExp matches a string. */
export function fields(expected: Readonly<Record<string, unknown>>) {
  return ({ body, text }: supertest.Response): void => {
    for (const [name, value] of Object.entries(expected))
      if (value instanceof RegExp) assert.match(body[name], value)
      else assert.deepEqual(body[name], value, `Expected ${name}: ${JSON.stringify(value)} in ${text}`)
  }
}

/** For `expect`: the response is a problem with this code and these further fields. */
export function problem(code: ErrorCode, more: Readonly<Record<string, unknown>> = {}) {
  return fields({ code, status: HTTP_STATUS[code], ...more })
}

/** A TCP connection that collects all received bytes. */
export async function rawConnection(
  t: TestContext,
  port: number,
): Promise<{ readonly socket: Socket; received(): string; readonly closed: Promise<void> }> {
  const socket = connect(port, '127.0.0.1')
  let text = ''
  socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')))
  socket.on('error', () => undefined)
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()))
  cleanUpAfter(t, () => socket.destroy())
  await new Promise<void>((resolve) => socket.once('connect', () => resolve()))
  return { socket, received: () => text, closed }
}

/** Like `openGateway`, with the topic 't'. */
export async function openWithTopic(
  t: TestContext,
  options: Partial<GatewayOptions> & { partitions?: number } = {},
) {
  const { partitions, ...rest } = options
  const opened = await openGateway(t, rest)
  return { ...opened, topic: await opened.ports.topics.add('t', partitions) }
}

/** Sends raw bytes and returns everything that arrives until the connection closes. */
export async function answerTo(t: TestContext, port: number, request: string): Promise<string> {
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(request)
  await closed
  return received()
}

/** Like `openGateway`, in front of the first broker of a cluster. */
export async function openCluster(t: TestContext, brokerCount = 3): Promise<OpenGateway> {
  const opened = await openGateway(t, {}, await openPorts(t, brokerCount))
  await eventually(() => opened.api.get('/v1/cluster').expect(fields({ aliveCount: brokerCount })))
  return opened
}
