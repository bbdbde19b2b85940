import { SynodError } from '../../../base/errors.ts'
import { isDenial } from '../../service/audit.ts'
import { chargeFailure } from '../../service/gate.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR, KafkaError } from '../wire/errors.ts'
import { SASL_MECHANISMS, type SaslStep } from './mechanisms.ts'

/** Enough for the longest JWT. */
const MESSAGE_BYTES_MAX = 32 * 1024
/** Clients count the lifetime in nanoseconds or in 32 bits, which a key's expiry could overflow. */
const SESSION_MS_MAX = 24 * 3_600_000
const MECHANISM_NAMES = [...SASL_MECHANISMS.keys()]

/** The SASL exchange of one connection. A client repeats it to renew its credentials. */
class Login {
  /** Undefined unless an exchange is under way. */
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
      // Clients give up permanently after an error here, but they retry after a disconnect.
      if (!isDenial(error)) call.connection.close()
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

/** After version 0 of the handshake, messages have no header, and the only error is a disconnect. */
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
    const sessionLifetimeMs = isEndless ? 0 : Math.min(SESSION_MS_MAX, Math.max(1, expiresAtMs - Date.now()))
    return { errorMessage: null, authBytes, sessionLifetimeMs }
  },
  reject(_request, failure, { connection }) {
    connection.closeAfterResponse()
    const isOutOfTurn = failure.errorCode === KAFKA_ERROR.ILLEGAL_SASL_STATE
    return isOutOfTurn ? failure : { ...failure, errorCode: KAFKA_ERROR.SASL_AUTHENTICATION_FAILED }
  },
})

export const SASL_APIS = [saslHandshake, saslAuthenticate]
