import { kafkaApi } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'

// Stubs for Kafka's ACL, quota and SCRAM user APIs. Synod uses keys and grants instead, but tools call these and fail without a response.

/** Responds as a Kafka broker without an authorizer does. */
function noAcls(): never {
  throw new KafkaError(
    'SECURITY_DISABLED',
    'Synod has no ACLs: each API key has its own grants. See them with `synod api-key list`, and change them with `synod api-key set`.',
  )
}

export const SECURITY_APIS = [
  kafkaApi('DescribeAcls', { scope: 'cluster', handle: noAcls, reject: (_request, failure) => failure }),
  kafkaApi('CreateAcls', {
    scope: 'cluster',
    handle: noAcls,
    reject: ({ creations }, failure) => ({ results: creations.map(() => failure) }),
  }),
  kafkaApi('DeleteAcls', {
    scope: 'cluster',
    handle: noAcls,
    reject: ({ filters }, failure) => ({ filterResults: filters.map(() => failure) }),
  }),
  kafkaApi('DescribeClientQuotas', {
    scope: 'cluster',
    handle: () => ({ errorMessage: null, entries: [] }),
    reject: (_request, failure) => ({ ...failure, entries: null }),
  }),
  kafkaApi('DescribeUserScramCredentials', {
    scope: 'cluster',
    handle({ users }, call) {
      const missing = new KafkaError(
        'RESOURCE_NOT_FOUND',
        'The users of Synod are its API keys. See `synod api-key list`.',
      )
      const failure = call.failure(missing)
      return { errorMessage: null, results: (users ?? []).map(({ name }) => ({ user: name, ...failure })) }
    },
    reject: (_request, failure) => failure,
  }),
]
