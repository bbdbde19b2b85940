import { randomBytes } from 'node:crypto'
import { SynodError } from '../../../base/errors.ts'
import {
  SCRAM_ITERATIONS,
  scramSalt,
  serverSignature,
  type ScramHash,
} from '../../../services/access/scram.ts'
import type { KafkaCall } from '../handler.ts'

/** The broker's reply to one message of the client. Without `next`, the client is logged in. */
export interface SaslReply {
  readonly text: string
  readonly next?: SaslStep
}

export type SaslStep = (message: string, call: KafkaCall) => SaslReply | Promise<SaslReply>

/** The first step of each mechanism. */
export const SASL_MECHANISMS: ReadonlyMap<string, SaslStep> = new Map([
  ['PLAIN', plain],
  ['SCRAM-SHA-256', scram('sha256')],
  ['SCRAM-SHA-512', scram('sha512')],
  ['OAUTHBEARER', oauthBearer],
])

/** SASL PLAIN (RFC 4616). The password is an API key or token that identifies the caller, so the user name is ignored. */
function plain(message: string, call: KafkaCall): Promise<SaslReply> {
  const parts = message.split('\0')
  const [actAs, user, password = ''] = parts
  if (parts.length !== 3 || (actAs !== '' && actAs !== user)) throw malformed('PLAIN')
  return logInWith(password, call)
}

/** SASL OAUTHBEARER (RFC 7628). It skips the RFC's extra round trip after a failure, because clients show SaslAuthenticate's error. */
function oauthBearer(message: string, call: KafkaCall): Promise<SaslReply> {
  const [header = '', ...pairs] = message.split('\u0001')
  const bearer = pairs.find((pair) => /^auth=bearer /i.test(pair))
  if (!/^[ny],/.test(header) || bearer === undefined) throw malformed('OAUTHBEARER')
  return logInWith(bearer.slice('auth=bearer '.length), call)
}

async function logInWith(secret: string, { connection }: KafkaCall): Promise<SaslReply> {
  // Trim the secret, because one that was read from a file often ends with a line break.
  await connection.authenticate({ authorization: `Bearer ${secret.trim()}` })
  return { text: '' }
}

const CLIENT_FIRST = /^([ny],(?:a=([^,]*))?,)(n=([^,]*),r=([^,]+)(?:,.*)?)$/s
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]+)(?:,.*)?),p=([^,]*)$/s

/** SASL SCRAM (RFC 5802), without channel binding. The challenge uses no stored data, so it does not reveal whether a key exists. */
function scram(algorithm: ScramHash): SaslStep {
  return (first) => {
    const [, header, actAs, firstBare, keyId = '', clientNonce] = CLIENT_FIRST.exec(first) ?? []
    if (header === undefined || (actAs !== undefined && actAs !== keyId)) throw malformed('SCRAM')
    const nonce = clientNonce + randomBytes(18).toString('base64')
    const challenge = `r=${nonce},s=${scramSalt(keyId).toString('base64')},i=${SCRAM_ITERATIONS}`
    const next: SaslStep = async (final, { connection, caller }) => {
      const [, signed, binding, echoed = '', proofText = ''] = CLIENT_FINAL.exec(final) ?? []
      // Compare only the end of the echoed nonce, because librdkafka before 2.6.1 prepends its client nonce a second time.
      if (binding !== Buffer.from(header).toString('base64') || !echoed.endsWith(nonce))
        throw malformed('SCRAM')
      const messages = `${firstBare},${challenge},${signed}`
      const proof = { keyId, algorithm, messages, proof: Buffer.from(proofText, 'base64') }
      await connection.authenticate({ authorization: undefined, scram: proof })
      const verifiers = caller.ports.access.key(keyId)?.scram
      if (verifiers === undefined)
        throw new SynodError('unauthenticated', `The API key ${keyId} was revoked.`)
      return { text: `v=${serverSignature(verifiers, proof).toString('base64')}` }
    }
    return { text: challenge, next }
  }
}

/** The error for an invalid SASL message. It does not quote the message, which may contain a secret. */
function malformed(mechanism: string): SynodError {
  return new SynodError('unauthenticated', `The client’s message is not valid ${mechanism}.`, {
    hint: 'Check its SASL settings. It must not ask to act as another user.',
  })
}
