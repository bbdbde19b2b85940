import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { messageOf } from '../../base/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'

const ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount'
const TIMEOUT_MS = 10_000
/** Statuses that no retry can fix: the pod's service account lacks a right, or was deleted with its release. */
const FINAL_STATUSES = [401, 403]

export class KubernetesError extends CommandError {
  readonly status: number | undefined

  constructor(status: number | undefined, sentence: string) {
    super(FINAL_STATUSES.includes(status ?? 0) ? EXIT.refused : EXIT.tryAgain, sentence)
    this.status = status
  }
}

/** Reads a file of this pod's service account. Kubernetes replaces the token regularly. */
export function accountFile(name: 'namespace' | 'token' | 'ca.crt'): string {
  try {
    return readFileSync(`${ACCOUNT_FOLDER}/${name}`, 'utf8')
  } catch (cause) {
    const sentence = `This command runs only in the pods of the Helm chart: ${messageOf(cause)}.`
    throw new CommandError(EXIT.usage, sentence, { cause })
  }
}

/** Calls the API server as this pod. The few calls of the chart do not justify a client library. Throws `KubernetesError`. */
export async function callKubernetes<Answer>(method: string, path: string, body?: object): Promise<Answer> {
  // The only patch is a server-side apply, and JSON is valid YAML.
  const type = method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json'
  const content = body === undefined ? '' : JSON.stringify(body)
  const options = {
    host: process.env['KUBERNETES_SERVICE_HOST'],
    port: process.env['KUBERNETES_SERVICE_PORT'],
    method,
    path,
    ca: accountFile('ca.crt'),
    headers: {
      authorization: `Bearer ${accountFile('token')}`,
      'content-type': type,
      'content-length': Buffer.byteLength(content),
    },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }
  let status: number
  let answer: Answer & { readonly message?: string }
  try {
    const [response] = (await once(request(options).end(content), 'response')) as [IncomingMessage]
    status = response.statusCode!
    answer = JSON.parse(await text(response)) as typeof answer
  } catch (error) {
    throw new KubernetesError(
      undefined,
      `Kubernetes does not respond to ${method} ${path}: ${messageOf(error)}.`,
    )
  }
  if (status >= 300)
    throw new KubernetesError(status, `Kubernetes rejected ${method} ${path}: ${answer.message}`)
  return answer
}
