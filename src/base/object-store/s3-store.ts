import type { Agent } from 'node:http'
import { AwsV4Signer } from 'aws4fetch'
import type { defaultProvider } from './aws-library.ts'
import { exchangeWithS3, failureText, hashInTurns, type S3Request } from './s3-exchange.ts'
import { StoreError, type ByteRange, type ObjectStore, type StoredFile } from './store.ts'
import { withTimeLimit } from './time-limit.ts'

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }
const REGION_HINT = 'Set AWS_REGION to the region of the bucket.'
const FULL_HINT = 'The bucket is full. Raise its quota, or free some space there.'
const HINTS: Readonly<Record<string, string>> = {
  NoSuchBucket: 'Create the bucket first.',
  AccessDenied:
    'The key needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject. If the bucket demands encryption, set AWS_SERVER_SIDE_ENCRYPTION.',
  InvalidAccessKeyId: 'Check AWS_ACCESS_KEY_ID, and AWS_ENDPOINT_URL if the bucket is not at Amazon.',
  SignatureDoesNotMatch: 'Check AWS_SECRET_ACCESS_KEY.',
  AuthorizationHeaderMalformed: REGION_HINT,
  PermanentRedirect: REGION_HINT,
  QuotaExceeded: FULL_HINT,
  XMinioAdminBucketQuotaExceeded: FULL_HINT,
}

interface Access {
  readonly region: string
  readonly bucketUrl: string
  /** Undefined without a proxy. */
  readonly agent: Agent | undefined
  /** Caches the credentials, and renews those of a role before they expire. */
  readonly provider: ReturnType<typeof defaultProvider>
}

/** A store at `s3://bucket/prefix`. Like Amazon's tools, it is configured by the AWS variables and by the profile in ~/.aws. */
export class S3Store implements ObjectStore {
  readonly target: string
  readonly #bucket: string
  /** The prefix of all object keys. It is empty, or ends with a slash. */
  readonly #prefix: string
  readonly #region = awsVariable('REGION') ?? awsVariable('DEFAULT_REGION')
  readonly #endpoint = awsVariable('ENDPOINT_URL_S3') ?? awsVariable('ENDPOINT_URL')
  readonly #encryption = encryptionHeaders()
  #access: Access | undefined
  #hadCredentials = false
  /** aws4fetch derives one signing key for each secret and day, and keeps it here. */
  readonly #signingKeys = new Map<string, ArrayBuffer>()

  /** Throws a `StoreError` of the kind `usage` if a URL is malformed. The first request looks up the profile and the credentials. */
  constructor(target: string) {
    const [bucket = '', ...folders] = target.slice('s3://'.length).split('/')
    if (!/^\w[\w.-]+$/.test(bucket) || folders.includes('.') || folders.includes('..'))
      throw new StoreError('usage', `${target} is not of the form s3://bucket/prefix.`)
    checkEndpoint(this.#endpoint, 'AWS_ENDPOINT_URL')
    this.target = target
    this.#bucket = bucket
    this.#prefix = folders.map((folder) => (folder === '' ? '' : `${folder}/`)).join('')
  }

  async put(name: string, body: Uint8Array, timeoutMs?: number): Promise<void> {
    await this.#send(this.#pathOf(name), { method: 'PUT', body }, timeoutMs)
  }

  get(name: string, range?: ByteRange, timeoutMs?: number): Promise<Buffer | undefined> {
    return this.#send(this.#pathOf(name), { method: 'GET', range }, timeoutMs)
  }

  async list(folder: string): Promise<StoredFile[]> {
    const files: StoredFile[] = []
    const query = `?list-type=2&prefix=${encodeURIComponent(this.#prefix + (folder === '' ? '' : `${folder}/`))}`
    const tokens = new Set([''])
    for (let more = ''; ;) {
      const page = String(await this.#send(query + more, { method: 'GET' }))
      if (!page.includes('<ListBucketResult'))
        throw new StoreError('usage', `${this.#access!.bucketUrl} is not a bucket.`, {
          hint: 'Check AWS_ENDPOINT_URL.',
        })
      for (const entry of page.split('<Contents>').slice(1))
        files.push({
          name: textOf(entry, 'Key').slice(this.#prefix.length),
          bytes: Number(textOf(entry, 'Size')),
          modifiedMs: Date.parse(textOf(entry, 'LastModified')),
        })
      if (textOf(page, 'IsTruncated') !== 'true') return files
      const token = textOf(page, 'NextContinuationToken')
      if (tokens.has(token)) throw new StoreError('refused', `${this.target} sends a list without an end.`)
      tokens.add(token)
      more = `&continuation-token=${encodeURIComponent(token)}`
    }
  }

  async remove(name: string): Promise<void> {
    await this.#send(this.#pathOf(name), { method: 'DELETE' })
  }

  /** A bucket whose versioning is suspended still has the versions from before. Asking needs the right s3:GetBucketVersioning. */
  async keepsVersions(): Promise<boolean | undefined> {
    try {
      const xml = String(await this.#send('?versioning', { method: 'GET' }))
      return xml.includes('<VersioningConfiguration')
        ? /^(?:Enabled|Suspended)$/.test(textOf(xml, 'Status'))
        : undefined
    } catch (error) {
      if (error instanceof StoreError && error.kind === 'refused') return undefined
      throw error
    }
  }

  #pathOf(name: string): string {
    return (this.#prefix + name).split('/').map(encodeURIComponent).join('/')
  }

  async #findAccess(): Promise<Access> {
    const sdk = await import('./aws-library.ts')
    const profile = await sdk.readAwsProfile()
    const region = this.#region ?? profile.region ?? 'us-east-1'
    const endpoint = this.#endpoint ?? profile.endpoint
    checkEndpoint(endpoint, 'The endpoint_url in ~/.aws/config')
    if (!/^[\w-]+$/.test(region) && endpoint === undefined)
      throw new StoreError('usage', `'${oneLine(region)}' is not a region.`, { hint: REGION_HINT })
    const bucketUrl = bucketUrlOf(this.#bucket, region, endpoint)
    const httpsAgent = sdk.stsAgentFor(region)
    // Concurrent first requests share one provider.
    return (this.#access ??= {
      region,
      bucketUrl,
      agent: sdk.proxyAgentFor(bucketUrl),
      provider: sdk.defaultProvider({
        clientConfig: { region, ...(httpsAgent && { requestHandler: { httpsAgent } }) },
      }),
    })
  }

  #failWithoutCredentials(
    cause: Error & { syscall?: string; $metadata?: { httpStatusCode?: number } },
  ): never {
    if (cause instanceof StoreError) throw cause
    const isOutage =
      cause.name === 'TimeoutError' ||
      (cause.$metadata?.httpStatusCode ?? 0) >= 500 ||
      /^(?:connect|getaddrinfo)$/.test(cause.syscall ?? '')
    const message = `${this.target} needs credentials: ${oneLine(failureText(cause))}.`
    if (isOutage || this.#hadCredentials) throw new StoreError('temporary', message, { cause })
    throw new StoreError('usage', message, {
      hint:
        awsVariable('PROFILE') !== undefined
          ? 'AWS_PROFILE takes precedence over keys. Check that profile in ~/.aws, or unset the variable.'
          : 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this machine a role.',
      cause,
    })
  }

  /** The body of the response, or undefined if the object does not exist. */
  #send(path: string, request: S3Request, timeoutMs?: number): Promise<Buffer | undefined> {
    const { method, body, range } = request
    return withTimeLimit(this.target, timeoutMs, async (limit) => {
      const { region, bucketUrl, agent, provider } = this.#access ?? (await this.#findAccess())
      const credentials = await provider().catch((cause: Error) => this.#failWithoutCredentials(cause))
      this.#hadCredentials = true
      // A broker runs for months, and a role gets a new secret every hour.
      if (this.#signingKeys.size > 16) this.#signingKeys.clear()
      const signed = await new AwsV4Signer({
        ...credentials,
        method,
        url: `${bucketUrl}/${path}`,
        // The server checks the body against this hash.
        headers: {
          'x-amz-content-sha256': await hashInTurns(body),
          ...(method === 'PUT' && this.#encryption),
        },
        region,
        service: 's3',
        cache: this.#signingKeys,
      }).sign()
      limit.check()
      const { status, bytes } = await exchangeWithS3(signed, request, { signal: limit.signal, agent })
      if (status < 300) return bytes
      if (status === 416 && range !== undefined) return Buffer.alloc(0)
      const xml = bytes.toString()
      // Any other 404 is about the bucket, or comes from a proxy.
      if (textOf(xml, 'Code') === 'NoSuchKey' && method !== 'PUT') return undefined
      throw this.#refusal(method, status, xml)
    })
  }

  #refusal(method: S3Request['method'], status: number, xml: string): StoreError {
    const code = textOf(xml, 'Code')
    const isTemporary =
      (status >= 500 && status !== 501 && status !== 507) || status === 429 || code === 'RequestTimeout'
    const reason = oneLine(`${status} ${code}: ${textOf(xml, 'Message')}`)
    const subject = method === 'GET' ? this.target : `${this.target} cannot be written`
    return new StoreError(isTemporary ? 'temporary' : 'refused', `${subject}: ${reason}.`, {
      hint: status === 507 ? FULL_HINT : Object.hasOwn(HINTS, code) ? HINTS[code] : undefined,
    })
  }
}

function awsVariable(name: string): string | undefined {
  const value = process.env[`AWS_${name}`]
  return value === '' ? undefined : value
}

/** Amazon's tools have no variables for these headers, so the names are those of Apache Arrow's object store. */
function encryptionHeaders(): Record<string, string> {
  const keyId = awsVariable('SSE_KMS_KEY_ID')
  const method = awsVariable('SERVER_SIDE_ENCRYPTION') ?? (keyId && 'aws:kms')
  return {
    ...(method && { 'x-amz-server-side-encryption': method }),
    ...(keyId && { 'x-amz-server-side-encryption-aws-kms-key-id': keyId }),
  }
}

/** A URL with a password is refused, because messages show the endpoint. */
function checkEndpoint(endpoint: string | undefined, source: string): void {
  if (endpoint === undefined || (/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint))) return
  throw new StoreError('usage', `${source} must be a URL such as https://s3.example.org.`)
}

function bucketUrlOf(bucket: string, region: string, endpoint: string | undefined): string {
  if (endpoint !== undefined) return `${endpoint.replace(/\/+$/, '')}/${bucket}`
  const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`
  // Use a path-style URL for a bucket with dots in its name, because Amazon's certificates would not cover it as a host name.
  return bucket.includes('.') ? `https://${host}/${bucket}` : `https://${bucket}.${host}`
}

/** Makes a server's text safe for a terminal, and fit for the middle of a sentence. */
function oneLine(text: string): string {
  return text
    .slice(0, 500)
    .replaceAll(/\p{Cc}+/gu, ' ')
    .replace(/[ :.]*$/, '')
}

/** The text of the first element with this name, or ''. */
function textOf(xml: string, name: string): string {
  const text = xml.split(`<${name}>`, 2)[1]?.split('<', 1)[0] ?? ''
  return text.replaceAll(/&(#?)(\w+);/g, (whole, isNumber: string, word: string) =>
    isNumber === ''
      ? (ENTITIES[word] ?? whole)
      : String.fromCodePoint(Math.min(0x10ffff, Number(`0${word}`) || 0)),
  )
}
