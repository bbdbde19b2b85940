import { WebSocket } from 'ws'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { within } from '../../test/support/eventually.ts'

const OPEN_MS = 30_000

/** Node's inspector of another process, on loopback. */
export class Inspector {
  readonly #socket: WebSocket
  readonly #waiting = new Map<number, (result: unknown) => void>()
  #count = 0

  private constructor(socket: WebSocket) {
    this.#socket = socket
    socket.on('message', (text: Buffer) => {
      const { id, result } = JSON.parse(text.toString()) as { id?: number; result?: unknown }
      if (id !== undefined) this.#waiting.get(id)?.(result)
    })
  }

  /** Brokers ignore SIGUSR1. Those started after this call open their inspector on it, and write its URL into the folder. */
  static allow(folder: string): void {
    const hook = `import { open, url } from 'node:inspector'
      import { writeFileSync } from 'node:fs'
      process.on('SIGUSR1', () => {
        open(0)
        writeFileSync(${JSON.stringify(join(folder, 'inspector-'))} + process.pid, url())
      })`
    process.env['NODE_OPTIONS'] =
      `${process.env['NODE_OPTIONS'] ?? ''} --import=data:text/javascript,${encodeURIComponent(hook)}`
  }

  /** Opens the inspector of a broker that was started after `allow(folder)`. */
  static open(folder: string, pid: number): Promise<Inspector> {
    process.kill(pid, 'SIGUSR1')
    return within(OPEN_MS, async () => {
      const socket = new WebSocket(await readFile(join(folder, `inspector-${pid}`), 'utf8'))
      await once(socket, 'open')
      return new Inspector(socket)
    })
  }

  ask(method: string, params: object = {}): Promise<unknown> {
    const id = ++this.#count
    this.#socket.send(JSON.stringify({ id, method, params }))
    return new Promise((resolve) => this.#waiting.set(id, resolve))
  }

  close(): void {
    this.#socket.close()
  }
}
