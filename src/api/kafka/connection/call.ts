import { isLeaderless, SynodError } from '../../../base/errors.ts'
import { auditError, type AuditSubject } from '../../service/audit.ts'
import { ClientGone, type Caller } from '../../service/caller.ts'
import type { KafkaApi, KafkaCall, KafkaClient } from '../handler.ts'
import type { KafkaOptions } from '../options.ts'
import { KafkaError, kafkaFailureOf, type KafkaFailure } from '../wire/errors.ts'
import type { FrameHead } from '../wire/messages.ts'

/** The most errors per request that are logged and counted, because one request can fail for thousands of topics or partitions. */
const REPORTED_ERRORS_MAX = 8

/** The state that the requests of a connection share. */
export type CallParts = Pick<KafkaCall, 'caller' | 'connection' | 'options' | 'signal'>

export class RunningCall implements KafkaCall {
  readonly caller: Caller
  readonly connection: KafkaClient
  readonly options: KafkaOptions
  readonly signal: AbortSignal
  readonly version: number
  readonly clientId: string
  readonly byteCount: number
  readonly #api: KafkaApi
  #errorCount = 0

  constructor(parts: CallParts, api: KafkaApi, head: FrameHead, byteCount: number) {
    this.caller = parts.caller
    this.connection = parts.connection
    this.options = parts.options
    this.signal = parts.signal
    this.version = head.version
    this.clientId = head.clientId ?? ''
    this.byteCount = byteCount
    this.#api = api
  }

  readonly failure: KafkaCall['failure'] = (
    error,
    { scope = this.#api.scope, subject } = {},
  ): KafkaFailure => {
    if (subject?.changes !== undefined || this.#errorCount++ < REPORTED_ERRORS_MAX)
      this.#report(error, subject)
    const { isolation } = this.caller.service
    const sent = isolation.qualify(error)
    // A client repeats a request that any broker can serve over the connection that it has. For a partition, Metadata moves it.
    const needsNewConnection = scope !== 'partition' || this.options.isOnlyAddress
    if (needsNewConnection && isLeaderless(sent) && isolation.isCutOff) this.connection.closeAfterResponse()
    return kafkaFailureOf(sent, scope)
  }

  #report(error: unknown, subject: AuditSubject | undefined): void {
    const { traffic, log } = this.options
    auditError(this.caller, error, subject)
    if (error instanceof SynodError) return traffic.failed(error.code)
    if (error instanceof KafkaError || error instanceof ClientGone) return
    traffic.failed('internal')
    log.error({ error, api: this.#api.name, version: this.version }, 'A Kafka request failed')
  }
}
