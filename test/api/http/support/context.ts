import { DEFAULT_GATEWAY_OPTIONS } from '../../../../src/api/http/options.ts'
import type { Ports } from '../../../../src/api/service/ports.ts'
import { createPools, createQueues } from '../../../../src/api/service/shared/pools.ts'
import { accountOf } from './accounts.ts'
import type { RequestContext } from '../../../../src/api/http/server/context.ts'
import { LongRequests } from '../../../../src/api/service/shared/long-requests.ts'
import { ClientAddresses } from '../../../../src/api/http/server/client-address.ts'
import { Meter } from '../../../../src/services/access/limits/meter.ts'
import { UsageTable } from '../../../../src/services/access/limits/usage.ts'
import { SYSTEM_CLOCK } from '../../../../src/base/time/clock.ts'

/** The context for calling a handler without a gateway. Logged errors are added to `errors`. */
export function contextOf(ports: Ports, errors: unknown[] = []): RequestContext {
  const log = { info() {}, warn() {}, error: (fields: unknown) => void errors.push(fields) }
  const principal = ports.access.resolve({ kind: 'anonymous', isRemote: false })
  const usage = new UsageTable(SYSTEM_CLOCK)
  return {
    ports,
    options: { ...DEFAULT_GATEWAY_OPTIONS, version: '0.0.0', metrics: () => Promise.resolve(''), log },
    closing: new AbortController().signal,
    pools: createPools(DEFAULT_GATEWAY_OPTIONS),
    queues: createQueues(),
    account: accountOf(),
    longRequests: new LongRequests(ports),
    requestId: 'r1',
    rule: 'anyone',
    principal,
    usage,
    meter: new Meter(usage, principal, '127.0.0.1'),
    path: '/',
    search: '',
    params: [],
    host: 'localhost:8080',
    address: '127.0.0.1',
    peer: '127.0.0.1',
    addresses: new ClientAddresses([]),
  }
}
