import { createHash } from 'node:crypto'
import type { defaultProvider } from '@aws-sdk/credential-provider-node'
import { AwsClient } from 'aws4fetch'
import { reasonOf } from 'synod-client/internal/reachability'
import { variable } from '../../client/credentials.ts'
import { withRetries, type RetryPolicy } from '../../client/retry.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { printable } from '../../process/text.ts'
import { FILE_BYTES_MAX, type BackupStore, type StoredFile } from './store.ts'

/** The request timeout: long enough to transfer a block over a slow link. */
const REQUEST_MS = 300_000
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }
const REGION_HINT = 'Set AWS_REGION to the region of the bucket.'
const HINTS: Readonly<Record<string, string>> = {
  NoSuchBucket: 'Create the bucket first.',
  AccessDenied: 'The key needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject.',
  InvalidAccessKeyId: 'Check AWS_ACCESS_KEY_ID, and AWS_ENDPOINT_URL if the bucket is not at Amazon.',
  SignatureDoesNotMatch: 'Check AWS_SECRET_ACCESS_KEY.',
  AuthorizationHeaderMalformed: REGION_HINT,
  PermanentRedirect: REGION_HINT,
}

/** A store at `s3://bucket/prefix`, configured by the standard AWS environment variables. */
export class S3Store implements BackupStore {
  readonly target: string
  readonly #retry: RetryPolicy
  readonly #region: string
  readonly #bucketUrl: string
  /** The prefix of all object keys. It is empty, or ends with a slash. */
  readonly #prefix: string
  /** Caches the credentials, and renews those of a role before they expire. */
  #provider: ReturnType<typeof defaultProvider> | undefined
  #hadCredentials = false
  /** aws4fetch derives one signing key for each secret and day, and keeps it here. */
  readonly #signingKeys = new Map<string, ArrayBuffer>()

  /** Fails with exit code `usage` if the URL is malformed. The first request looks up the credentials. */
  constructor(target: string, retry: RetryPolicy) {
    const [bucket = '', ...folders] = target.slice('s3://'.length).split('/')
    if (!/^\w[\w.-]+$/.test(bucket) || folders.includes('.') || folders.includes('..'))
      throw new CommandError(EXIT.usage, `${target} is not of the form s3://bucket/prefix.`)
    const region = variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION') ?? 'us-east-1'
    this.target = target
    this.#retry = retry
    this.#region = region
    this.#bucketUrl = bucketUrl(bucket, region)
    this.#prefix = folders.map((folder) => (folder === '' ? '' : `${folder}/`)).join('')
  }

  async put(name: string, bytes: Uint8Array<ArrayBuffer>): Promise<void> {
    await this.#send('PUT', this.#pathOf(name), bytes)
  }

  get(name: string): Promise<Buffer | undefined> {
    return this.#send('GET', this.#pathOf(name))
  }

  async list(folder: string): Promise<StoredFile[]> {
    const files: StoredFile[] = []
    const query = `?list-type=2&prefix=${encodeURIComponent(`${this.#prefix}${folder}/`)}`
    for (let more = ''; ;) {
      const page = String(await this.#send('GET', query + more))
      if (!page.includes('<ListBucketResult'))
        throw new CommandError(EXIT.usage, `${this.#bucketUrl} is not a bucket.`, {
          hint: 'Check AWS_ENDPOINT_URL.',
        })
      for (const entry of page.split('<Contents>').slice(1))
        files.push({
          name: textOf(entry, 'Key').slice(this.#prefix.length),
          bytes: Number(textOf(entry, 'Size')),
          modifiedMs: Date.parse(textOf(entry, 'LastModified')),
        })
      if (textOf(page, 'IsTruncated') !== 'true') return files
      more = `&continuation-token=${encodeURIComponent(textOf(page, 'NextContinuationToken'))}`
    }
  }

  async remove(name: string): Promise<void> {
    await this.#send('DELETE', this.#pathOf(name))
  }

  #pathOf(name: string): string {
    return (this.#prefix + name).split('/').map(encodeURIComponent).join('/')
  }

  async #signer(): Promise<AwsClient> {
    const region = this.#region
    // Amazon's SDK is large, so only commands that use S3 load it.
    const sdk = await import('@aws-sdk/credential-provider-node')
    this.#provider ??= sdk.defaultProvider({ clientConfig: { region } })
    const credentials = await this.#provider().catch((cause: Error) => this.#failWithoutCredentials(cause))
    this.#hadCredentials = true
    return new AwsClient({ ...credentials, region, service: 's3', cache: this.#signingKeys })
  }

  #failWithoutCredentials(
    cause: Error & { syscall?: string; $metadata?: { httpStatusCode?: number } },
  ): never {
    const isOutage =
      cause.name === 'TimeoutError' ||
      (cause.$metadata?.httpStatusCode ?? 0) >= 500 ||
      /^(?:connect|getaddrinfo)$/.test(cause.syscall ?? '')
    const message = `${this.target} needs credentials: ${printable(reasonOf(cause)).replace(/\.$/, '')}.`
    if (isOutage || this.#hadCredentials) throw new CommandError(EXIT.tryAgain, message, { cause })
    throw new CommandError(EXIT.usage, message, {
      hint:
        variable('AWS_PROFILE') !== undefined
          ? 'AWS_PROFILE takes precedence over keys. Check that profile in ~/.aws, or unset the variable.'
          : 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this machine a role.',
      cause,
    })
  }

  /** The body of the response, or undefined if the object does not exist. */
  #send(method: string, path: string, body?: Uint8Array<ArrayBuffer>): Promise<Buffer | undefined> {
    // The server checks the body against this hash.
    const hash = createHash('sha256').update(body ?? '')
    const init = { method, body: body ?? null, headers: { 'x-amz-content-sha256': hash.digest('hex') } }
    // Retry here, because the retries of aws4fetch do not cover broken connections.
    return withRetries(this.#retry, async () => {
      const request = await (await this.#signer()).sign(`${this.#bucketUrl}/${path}`, init)
      const { status, bytes } = await exchange(request)
      if (status < 300) return bytes
      const xml = bytes.toString()
      const code = textOf(xml, 'Code')
      if (code === 'NoSuchKey' && method !== 'PUT') return undefined
      const isTemporary = status >= 500 || status === 429 || code === 'RequestTimeout'
      const reason = printable(`${status} ${code}: ${textOf(xml, 'Message')}`).replace(/[ :.]*$/, '')
      throw new CommandError(isTemporary ? EXIT.tryAgain : EXIT.dataFolder, `${this.target}: ${reason}.`, {
        hint: HINTS[code],
      })
    })
  }
}

async function exchange(request: Request): Promise<{ status: number; bytes: Buffer }> {
  try {
    const response = await fetch(request, { redirect: 'manual', signal: AbortSignal.timeout(REQUEST_MS) })
    if (Number(response.headers.get('content-length')) > FILE_BYTES_MAX) {
      await response.body?.cancel()
      throw new CommandError(EXIT.dataFolder, `${request.url} is too large for a file of a backup.`)
    }
    return { status: response.status, bytes: Buffer.from(await response.arrayBuffer()) }
  } catch (cause) {
    if (cause instanceof CommandError) throw cause
    const { origin } = new URL(request.url)
    throw new CommandError(EXIT.tryAgain, `S3 does not respond at ${origin}: ${reasonOf(cause)}.`, {
      hint: 'Check AWS_ENDPOINT_URL and AWS_REGION. For a private CA, set NODE_EXTRA_CA_CERTS.',
      cause,
    })
  }
}

function bucketUrl(bucket: string, region: string): string {
  const endpoint = variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL')
  // Use a path-style URL for a bucket with dots in its name, because Amazon's certificates would not cover it as a host name.
  if (endpoint === undefined)
    return bucket.includes('.')
      ? `https://s3.${region}.amazonaws.com/${bucket}`
      : `https://${bucket}.s3.${region}.amazonaws.com`
  if (/^https?:\/\//.test(endpoint) && URL.canParse(endpoint))
    return `${endpoint.replace(/\/+$/, '')}/${bucket}`
  throw new CommandError(EXIT.usage, 'AWS_ENDPOINT_URL must be a URL such as https://s3.example.org.')
}

/** The text of the first element with this name, or ''. */
function textOf(xml: string, name: string): string {
  const text = xml.split(`<${name}>`, 2)[1]?.split('<', 1)[0] ?? ''
  return text.replaceAll(/&(#?)(\w+);/g, (whole, isNumber: string, word: string) =>
    isNumber === '' ? (ENTITIES[word] ?? whole) : String.fromCodePoint(Number(`0${word}`)),
  )
}
