import { SynodError } from '../../../base/errors.ts'
import { isDenial } from '../../service/audit.ts'
import { chargeFailure } from '../../service/gate.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR, KafkaError } from '../wire/errors.ts'
import { SASL_MECHANISMS, type SaslStep } from './mechanisms.ts'

/** The size limit of a SASL message. It is large enough for the longest JWT. */
const MESSAGE_BYTES_MAX = 32 * 1024
/** Caps the reported SASL session lifetime. Clients hold it in nanoseconds or in 32 bits, which a distant key expiry could overflow. */
const SESSION_MS_MAX = 24 * 3_600_000
const MECHANISM_NAMES = [...SASL_MECHANISMS.keys()]

/** The SASL exchange of one connection. A client repeats it to renew its credentials. */
class Login {
  /** The handler of the client's next SASL message. Undefined unless an exchange is in progress. */
  next: SaslStep | undefined

  async answer(message: Buffer, call: KafkaCall): Promise<Buffer> {
    const step = this.next
    this.next = undefined
    if (step === undefined) throw new KafkaError('ILLEGAL_SASL_STATE', 'SaslHandshake must come first.')
    try {
      if (message.length > MESSAGE_BYTES_MAX)
        throw new SynodError('unauthenticated', `The credentials have more than ${MESSAGE_BYTES_MAX} bytes.`)
      const { text, next } = await step(message.toString(), call)
      this.next = next
      return Buffer.from(text)
    } catch (error) {
      await chargeFailure(call.caller, error)
      // Disconnect unless the credentials were rejected. Clients retry after a disconnect, but give up permanently after a SASL error.
      if (!isDenial(call.caller.service.isolation.qualify(error))) call.connection.close()
      throw error
    }
  }
}

const saslHandshake = kafkaApi('SaslHandshake', {
  scope: 'cluster',
  isPublic: true,
  handle({ mechanism }, call) {
    const login = call.connection.state(Login)
    if (login.next !== undefined) throw new KafkaError('ILLEGAL_SASL_STATE', 'An exchange is under way.')
    login.next = SASL_MECHANISMS.get(mechanism)
    if (login.next === undefined)
      throw new KafkaError('UNSUPPORTED_SASL_MECHANISM', 'The mechanism is unknown.')
    if (call.version === 0) expectBareMessage(login, call)
    return { mechanisms: MECHANISM_NAMES }
  },
  reject(_request, failure, { connection }) {
    connection.closeAfterResponse()
    return { ...failure, mechanisms: MECHANISM_NAMES }
  },
})

/** Reads the next SASL message without a Kafka header, as SaslHandshake version 0 requires. An error can only close the connection. */
function expectBareMessage(login: Login, call: KafkaCall): void {
  call.connection.answerNextFrame(async (message) => {
    try {
      const reply = await login.answer(message, call)
      if (login.next !== undefined) expectBareMessage(login, call)
      return reply
    } catch (error) {
      call.failure(error)
      call.connection.close()
      return Buffer.alloc(0)
    }
  })
}

const saslAuthenticate = kafkaApi('SaslAuthenticate', {
  scope: 'cluster',
  isPublic: true,
  async handle(request, call) {
    const login = call.connection.state(Login)
    const authBytes = await login.answer(request.authBytes, call)
    const { expiresAtMs } = call.caller.principal
    const isEndless = expiresAtMs === undefined || login.next !== undefined
    const sessionLifetimeMs = isEndless
      ? 0
      : Math.min(SESSION_MS_MAX, Math.max(1, expiresAtMs - call.caller.wallMs()))
    return { errorMessage: null, authBytes, sessionLifetimeMs }
  },
  reject(_request, failure, { connection }) {
    connection.closeAfterResponse()
    const isOutOfTurn = failure.errorCode === KAFKA_ERROR.ILLEGAL_SASL_STATE
    return isOutOfTurn ? failure : { ...failure, errorCode: KAFKA_ERROR.SASL_AUTHENTICATION_FAILED }
  },
})

export const SASL_APIS = [saslHandshake, saslAuthenticate]
