import { SynodError } from '../../../base/errors.ts'
import type { Endpoint } from '../api/endpoint.ts'
import { brokerParams } from '../api/parameters.ts'
import { CLUSTER_FEED } from '../feeds/cluster-feed.ts'
import { feedEndpoint } from '../routes/feeds.ts'

export const CLUSTER_EVENTS_ENDPOINT = feedEndpoint(CLUSTER_FEED, {
  path: '/v1/cluster/events',
  operationId: 'followCluster',
  tags: ['cluster'],
  summary: 'Follow what happens in the cluster, as server-sent events',
  description:
    'Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`, ' +
    '`ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever the state ' +
    'changes. It covers only the topics that the caller may see, and also works without a majority.',
  problems: ['no-leader', 'draining'],
})

export const KILL_ENDPOINT: Endpoint = {
  route: {
    method: 'post',
    path: '/v1/brokers/{broker}/kill',
    operationId: 'killBroker',
    tags: ['cluster'],
    access: 'operate',
    summary: 'Kill a broker of a development cluster',
    description:
      'Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under ' +
      '`synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field `dev`.',
    request: { params: brokerParams },
    responses: { 202: { description: 'The broker is about to be killed.' } },
    problems: ['not-found'],
  },
  handle: async (_request, response, { options, ports, params: [id = ''] }) => {
    const { dev } = options
    if (dev === undefined)
      throw new SynodError('not-found', 'Only the brokers of `synod dev` can be killed through the API.', {
        hint: 'Stop the broker’s process on its machine.',
      })
    if (!ports.cluster.brokers().some((broker) => String(broker.id) === id))
      throw new SynodError('not-found', `There is no broker '${id.slice(0, 64)}'.`, {
        hint: 'List them with GET /v1/brokers.',
      })
    // The response leaves first, because this broker may be the victim.
    response.writeHead(202, { 'Content-Length': 0 }).end(() => dev.kill(id))
  },
}
