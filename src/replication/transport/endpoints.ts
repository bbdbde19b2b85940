import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import { messageOf, SynodError } from '../../base/errors.ts'
import { InvariantError } from '../../base/invariant.ts'
import { BootstrapEndpoints, FORM_PATH, HELLO_PATH } from './bootstrap-endpoints.ts'
import { readFiniteBody, RequestProblem, respondWithJson, respondWithProblem } from './http-messages.ts'
import { stopProcess } from './incoming-requests.ts'
import type { IncomingLanes } from './lanes/incoming-lanes.ts'
import type { LaneContext } from './lanes/lane-context.ts'
import { agreeOnVersion, LANE_PATH } from './lanes/lane-handshake.ts'
import type { IncomingConnection } from './sockets.ts'
import type { TransportHandlers } from './transport.ts'
import { authorizeOperator, handleTypedMessage, isTypedMessagePath } from './typed-messages.ts'

export interface InternalEndpointsOptions {
  readonly context: LaneContext
  readonly secrets: ClusterSecrets
  readonly handlers: TransportHandlers
  readonly incoming: IncomingLanes
}

/** The endpoints that the internal port serves to brokers and operators: lanes, bootstrap requests and JSON messages. */
export class InternalEndpoints {
  readonly #options: InternalEndpointsOptions
  readonly #bootstrap: BootstrapEndpoints

  constructor(options: InternalEndpointsOptions) {
    this.#options = options
    this.#bootstrap = new BootstrapEndpoints(options.context, options.handlers)
  }

  serve(connection: IncomingConnection): void {
    this.#handle(connection).catch((error: unknown) => {
      if (error instanceof InvariantError) stopProcess(this.#options.context.clock, error)
      else respondWithProblem(connection, this.#problemOf(connection, error))
    })
  }

  async #handle(connection: IncomingConnection): Promise<void> {
    const { method, headers } = connection
    // Reject browsers: any web page can post to localhost. Without a secret, only the Origin header reveals such a request.
    if (headers['origin'] !== undefined)
      throw new RequestProblem(403, 'Not for browsers', 'The internal port does not accept browser requests.')
    const [path = '', query] = connection.path.split('?', 2)
    const isForBrokers = [LANE_PATH, HELLO_PATH, FORM_PATH].includes(path)
    if (!isForBrokers && !isTypedMessagePath(path)) {
      const detail = `This port is for brokers, and has no endpoint ${path}. Clients use the public port.`
      throw new RequestProblem(404, 'Not found', detail)
    }
    if (method !== 'POST')
      throw new RequestProblem(405, 'Method not allowed', `${path} takes POST, not ${method}.`)
    const { context, incoming, handlers, secrets } = this.#options
    if (isForBrokers) {
      const version = agreeOnVersion(headers)
      if (path === LANE_PATH)
        return incoming.accept(connection, new URLSearchParams(query).get('lane'), version)
      return path === HELLO_PATH ? this.#bootstrap.hello(connection) : this.#bootstrap.form(connection)
    }
    authorizeOperator(connection, secrets.all())
    const replies = await handleTypedMessage(path, await readFiniteBody(connection, context.clock), handlers)
    respondWithJson(connection, 200, `${JSON.stringify(replies)}\n`)
  }

  #problemOf(connection: IncomingConnection, error: unknown): RequestProblem {
    if (error instanceof SynodError) return new RequestProblem(503, error.code, error.message, error.hint)
    if (error instanceof RequestProblem) {
      if (error.status === 401) this.#onUnauthenticated(connection)
      return error
    }
    const reason = messageOf(error)
    this.#options.context.log.warnOnce(`internal ${reason}`, 'A request on the internal listener failed.', {
      reason,
    })
    return new RequestProblem(500, 'Internal error', 'The broker failed to handle the request.')
  }

  #onUnauthenticated({ path, remoteAddress }: IncomingConnection): void {
    const { counters, log } = this.#options.context
    counters.authenticationFailures++
    const facts = { path: path.split('?', 1)[0], remoteAddress }
    log.warnOnce(
      `unauthenticated ${facts.path} ${remoteAddress}`,
      'Rejected a request without valid proof of the cluster secret.',
      facts,
    )
  }
}
