import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext } from 'node:test'
import { WebSocket } from 'ws'

import { launchDev, type DevCluster } from '../../support/dev-cluster.ts'
import { eventually } from '../../support/eventually.ts'

type Headers = Readonly<Record<string, string>>

/** A response as it arrives. Unlike `fetch`, it keeps what came before a broken connection. */
class Reply {
  readonly response: IncomingMessage
  readonly closed: Promise<unknown>
  text = ''

  constructor(response: IncomingMessage) {
    this.response = response
    response.setEncoding('utf8').on('data', (text: string) => (this.text += text))
    this.closed = new Promise((resolve) => response.on('error', () => undefined).on('close', resolve))
  }

  get status(): number | undefined {
    return this.response.statusCode
  }

  get json(): Record<string, unknown> {
    return JSON.parse(this.text) as Record<string, unknown>
  }

  /** Waits until the body matches, then disconnects. */
  async until(pattern: RegExp): Promise<string> {
    try {
      await eventually(() => assert.match(this.text, pattern))
      return this.text
    } finally {
      this.response.destroy()
    }
  }
}

/** One real broker for all tests of a `describe`. Paths are relative to /v1/topics/ unless they begin with a slash. */
export function useBroker(...args: string[]) {
  let cluster: DevCluster
  before(async () => {
    cluster = await launchDev({ brokers: 1, args, folder: mkdtempSync(join(tmpdir(), 'synod-interop-')) })
  })
  after(async () => {
    await cluster.stop()
    rmSync(cluster.folder, { recursive: true, force: true })
  })
  const url = (path: string) => new URL(path, `${cluster.broker('1').url}/v1/topics/`)
  /** Resolves when the response headers arrive. */
  const open = async (method: string, path: string, body?: string | Buffer, headers: Headers = {}) => {
    const sent = request(url(path), { method, headers }).end(body)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return new Reply(response)
  }
  const send: typeof open = async (...call) => {
    const reply = await open(...call)
    await reply.closed
    return reply
  }
  const webSocket = async (t: TestContext, path: string, options: WebSocket.ClientOptions = {}) => {
    const socket = new WebSocket(url(path), options)
    t.after(() => socket.terminate())
    const frames: string[] = []
    socket.on('message', (data: Buffer) => frames.push(data.toString()))
    await once(socket, 'open')
    return { socket, frames }
  }
  return { url, open, send, webSocket, log: () => readFileSync(join(cluster.folder, 'broker-1.log'), 'utf8') }
}
