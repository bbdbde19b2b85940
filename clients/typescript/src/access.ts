import { NoToken } from './problem.ts'
import { reasonOf } from './reachability.ts'

export interface AccessOptions {
  /**
   * An API key, or a token that is not renewed. A function is called for each request, so that a key can be replaced. A browser
   * should get tokens from its backend instead.
   */
  readonly apiKey?: string | (() => string | undefined) | undefined
  /**
   * Returns a token, within 10 s. It is called before the first request, when an open connection is about to expire, and after
   * `token-expired`, `unauthenticated` or `forbidden`. If it throws, the client treats that like an unreachable broker.
   */
  readonly token?: (() => string | Promise<string>) | undefined
  /** The certificate of a private CA (PEM), which replaces the public CAs. Only in Node. */
  readonly caFile?: string | undefined
  /** A client certificate (PEM), followed by its intermediate CAs. It needs `keyFile`. Only in Node. */
  readonly certFile?: string | undefined
  /** The private key of `certFile` (PEM). */
  readonly keyFile?: string | undefined
  /** More options for `tls.connect`, such as `checkServerIdentity`. Only in Node. */
  readonly tls?: object | undefined
}

interface TlsOptions {
  readonly ca?: string
  /** Each certificate in `ca` is trusted, also an intermediate CA without its root. */
  readonly allowPartialTrustChain?: true
  readonly cert?: string
  readonly key?: string
}

const TOKEN_MS_MAX = 10_000

/** The credentials and the trusted CA, shared by all calls and sockets of a client. */
export class Access {
  /** Makes Node's `fetch` and `WebSocket` apply `tls`. */
  readonly trust: { readonly dispatcher?: unknown }
  /** For each socket, the function that makes it use the current token. */
  readonly sockets = new Set<() => Promise<void>>()
  /** How many tokens in a row were missing or bad, and when the last one was. All sockets back off by it together. */
  readonly failures = { count: 0, atMs: 0 }
  readonly #tls: TlsOptions | undefined
  readonly #ask: AccessOptions['token']
  readonly #apiKey: (() => string | undefined) | undefined
  #current: string | undefined
  #asking: Promise<string> | undefined

  constructor(options: AccessOptions) {
    const { apiKey: key, token } = options
    if (key !== undefined && token !== undefined)
      throw new TypeError('Pass either `apiKey` or `token`, not both.')
    if (token !== undefined && typeof token !== 'function')
      throw new TypeError('The option `token` must be a function. Pass a fixed token as `apiKey`.')
    if (typeof key === 'function') this.#apiKey = key
    else if (key !== undefined) this.#current = checked(key)
    this.#ask = token
    this.#tls = options.tls === undefined ? tlsOf(options) : { ...tlsOf(options), ...options.tls }
    this.trust = this.tls === undefined ? {} : { dispatcher: agentFor(this.tls) }
  }

  /** The TLS options. This is a getter so that printing a client does not show the private key. */
  get tls(): TlsOptions | undefined {
    return this.#tls
  }

  get hasCertificate(): boolean {
    return this.#tls?.cert !== undefined
  }

  get canRenew(): boolean {
    return this.#ask !== undefined
  }

  get isFixed(): boolean {
    return !this.canRenew && this.#apiKey === undefined
  }

  /** The API key or token to send. Rejects with NoResponse, or with the error of an `apiKey` function. */
  async credential(): Promise<string | undefined> {
    const key = this.#apiKey?.()
    if (key !== undefined) return checked(key)
    const ask = this.#ask
    if (this.#current !== undefined || ask === undefined) return this.#current
    const asking = (this.#asking ??= askFor(ask))
    try {
      const token = await asking
      if (this.#asking === asking) this.#current = token
      return token
    } catch (error) {
      if (this.#asking === asking) this.#countFailure()
      throw error
    } finally {
      if (this.#asking === asking) this.#asking = undefined
    }
  }

  /** Makes `credential` ask for a new token, unless another call has already replaced this one. */
  expire(token: string | undefined): void {
    if (this.canRenew && this.#current === token) this.#current = undefined
  }

  /** Like `expire`, for a token that a broker does not accept at all. */
  refused(token: string | undefined): void {
    if (this.canRenew && token !== undefined && this.#current === token) this.#countFailure()
    this.expire(token)
  }

  accepted(): void {
    this.failures.count = 0
  }

  /** Drops the token, and also one that is on its way, because that may have been created before the user's grants changed. */
  forget(): void {
    this.#asking = undefined
    this.expire(this.#current)
  }

  /** See `SynodClient.renewToken`. */
  async renew(): Promise<void> {
    if (!this.canRenew)
      throw new TypeError('This client has no token to renew. Create it with the option `token`.')
    this.forget()
    // Yield once, so that renewals that begin together share one token.
    await Promise.resolve()
    await this.credential()
    await Promise.all(Array.from(this.sockets, (refresh) => refresh()))
  }

  #countFailure(): void {
    this.failures.count++
    this.failures.atMs = performance.now()
  }
}

async function askFor(ask: () => string | Promise<string>): Promise<string> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error('timed out')), TOKEN_MS_MAX)
  })
  try {
    return checked(await Promise.race([ask(), timeout]))
  } catch (cause) {
    throw new NoToken(`The token function failed: ${reasonOf(cause).replace(/\.$/, '')}.`, {
      cause,
      mayHaveArrived: false,
    })
  } finally {
    clearTimeout(timer)
  }
}

/** Trims and validates an API key or token. Left to `fetch`, an invalid character would cause an error that quotes the secret. */
function checked(credential: unknown): string {
  if (typeof credential === 'string' && /^[!-~]+$/.test(credential.trim())) return credential.trim()
  throw new TypeError('An API key or token must be one word of visible ASCII characters.')
}

interface NodeProcess {
  getBuiltinModule?(id: 'node:fs'): { readFileSync(path: string, encoding: 'utf8'): string }
}

function tlsOf({ caFile, certFile, keyFile }: AccessOptions): TlsOptions | undefined {
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new TypeError('Pass `certFile` and `keyFile` together.')
  const trusted =
    caFile === undefined
      ? undefined
      : ({ ca: readPem(caFile, 'certificate'), allowPartialTrustChain: true } as const)
  if (certFile === undefined || keyFile === undefined) return trusted
  return { ...trusted, cert: readPem(certFile, 'certificate'), key: readPem(keyFile, 'private key') }
}

/** Reads a PEM file. It loads node:fs at run time, because a static import would break browser bundlers. */
function readPem(file: string, content: 'certificate' | 'private key'): string {
  const fs = (globalThis as { process?: NodeProcess }).process?.getBuiltinModule?.('node:fs')
  if (fs === undefined)
    throw new TypeError(
      'The options `caFile` and `certFile` work only in Node. A browser has its own certificates.',
    )
  const text = fs.readFileSync(file, 'utf8')
  if (!text.includes(`${content.toUpperCase()}-----`))
    throw new TypeError(`${file} holds no ${content} in PEM format.`)
  return text
}

/** Creates a `fetch` agent with these TLS options. Node exposes the class only on a global agent, which using `Headers` creates. */
function agentFor(connect: object): unknown {
  void new Headers()
  const agents = [2, 1].map((version): unknown =>
    Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`)),
  )
  const Agent = agents.find((agent) => agent !== undefined)?.constructor as
    | (new (options: object) => unknown)
    | undefined
  if (Agent === undefined)
    throw new TypeError('The options `caFile` and `certFile` need the `fetch` of Node.')
  return new Agent({ connect })
}
