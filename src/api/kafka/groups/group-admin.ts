// FindCoordinator, ListGroups, DescribeGroups and DeleteGroups.
import { isKafkaRejection } from '../../../services/groups/port/kafka.ts'
import { findKafkaGroup, removeKafkaGroup, visibleKafkaGroups } from '../../service/groups/kafka-admin.ts'
import { eachItem } from '../admin/each-item.ts'
import { KafkaNodes } from '../brokers.ts'
import { groupOperations } from '../cluster/operations.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { transactionCoordinator } from '../transactions/producers.ts'
import { KafkaError, type KafkaFailure } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { answerGroups, unlessRejected } from './group-calls.ts'

const KEY_TYPE = { group: 0, transaction: 1, share: 2 }
const NO_NODE = { nodeId: -1, host: '', port: -1 }
/** From this DescribeGroups version on, an unknown group gets GROUP_ID_NOT_FOUND. Earlier versions only report the state "Dead". */
const NOT_FOUND_VERSION = 6

type Described = NonNullable<Response<'DescribeGroups'>['groups']>[number]

function keysOf({ key, coordinatorKeys }: Request<'FindCoordinator'>, { version }: KafkaCall) {
  return version < 4 ? [key] : coordinatorKeys
}

const findCoordinator = kafkaApi('FindCoordinator', {
  scope: 'group',
  async handle(request, call) {
    const { keyType } = request
    if (!Object.values(KEY_TYPE).includes(keyType))
      throw new KafkaError('INVALID_REQUEST', `The key type ${keyType} is unknown.`)
    const nodes = new KafkaNodes(call)
    const nodeOf = async (key: string) => {
      if (keyType === KEY_TYPE.transaction) return transactionCoordinator(call, key)
      // No authorization is needed: knowing the coordinator only saves a forwarding hop, and reveals nothing about the group.
      return (
        nodes.elsewhere ?? nodes.for((await call.caller.ports.kafkaGroups.leaderOf(key)) ?? nodes.self.nodeId)
      )
    }
    const scope = keyType === KEY_TYPE.transaction ? 'transaction' : 'group'
    const keys = [...new Set(keysOf(request, call))]
    const found = await eachItem(call, keys, String, nodeOf, scope)
    const coordinators = found.map(([key, result]) => ({ key, ...NO_NODE, ...result }))
    return { ...coordinators[0], coordinators }
  },
  reject: (request, failure, call) => ({
    ...failure,
    ...NO_NODE,
    coordinators: keysOf(request, call).map((key) => ({ key, ...failure, ...NO_NODE })),
  }),
})

/**
 * Clients send ListGroups to every broker and merge the results, so exactly one broker must list each shard's groups. That is the shard's
 * first live replica, and not its leader, which could change between the client's requests.
 */
const listGroups = kafkaApi('ListGroups', {
  scope: 'group',
  async handle({ statesFilter, typesFilter }, call) {
    const nodes = new KafkaNodes(call)
    const all = await visibleKafkaGroups(
      call.caller,
      (replicas) => nodes.for(undefined, replicas) === nodes.self,
    )
    const filterOf = (words: readonly string[]) => {
      const wanted = new Set(words.map((word) => word.toLowerCase()))
      return (word: string) => wanted.size === 0 || wanted.has(word.toLowerCase())
    }
    const [hasState, hasType] = [filterOf(statesFilter), filterOf(typesFilter)]
    return {
      groups: all
        .filter(({ state, protocol }) => hasState(state) && hasType(protocol))
        .map(({ name, protocolType, state, protocol }) => ({
          groupId: name,
          protocolType,
          groupState: state,
          groupType: protocol,
        })),
    }
  },
  reject: (_request, failure) => failure,
})

async function describe(call: KafkaCall, groupId: string, withOperations: boolean): Promise<Described> {
  const found = await findKafkaGroup(call.caller, groupId)
  if (isKafkaRejection(found) || found.protocol !== 'classic') {
    const dead = { groupId, groupState: 'Dead' }
    if (call.version < NOT_FOUND_VERSION) return dead
    const detail = `Group '${groupId}' ${isKafkaRejection(found) ? 'does not exist' : 'is not a classic group'}.`
    return { ...dead, ...call.failure(new KafkaError('GROUP_ID_NOT_FOUND', detail)) }
  }
  return {
    groupId,
    groupState: found.state,
    protocolType: found.protocolType,
    protocolData: found.classicProtocol,
    members: found.members.map(({ member, instance, clientId, clientHost, metadata, assignment }) => ({
      memberId: member,
      groupInstanceId: instance ?? null,
      clientId,
      clientHost,
      memberMetadata: Buffer.from(metadata, 'base64'),
      memberAssignment: Buffer.from(assignment, 'base64'),
    })),
    authorizedOperations: withOperations ? groupOperations(call.caller, found) : undefined,
  }
}

const once = (groupIds: readonly string[]) => groupIds.map((groupId) => [groupId, null] as const)
const failed = (groupId: string, failure: Partial<KafkaFailure>) => ({ groupId, ...failure })

const describeGroups = kafkaApi('DescribeGroups', {
  scope: 'group',
  async handle({ groups, includeAuthorizedOperations }, call) {
    const answer = (groupId: string) => describe(call, groupId, includeAuthorizedOperations)
    return { groups: await answerGroups<null, Described>(call, once(groups), answer, failed) }
  },
  reject: ({ groups }, failure) => ({ groups: groups.map((groupId) => failed(groupId, failure)) }),
})

const deleteGroups = kafkaApi('DeleteGroups', {
  scope: 'group',
  async handle({ groupsNames }, call) {
    const answer = async (groupId: string) => {
      unlessRejected(await removeKafkaGroup(call.caller, groupId))
      return { groupId }
    }
    return { results: await answerGroups(call, once(groupsNames), answer, failed) }
  },
  reject: ({ groupsNames }, failure) => ({ results: groupsNames.map((groupId) => failed(groupId, failure)) }),
})

export const GROUP_ADMIN_APIS = [findCoordinator, listGroups, describeGroups, deleteGroups]
