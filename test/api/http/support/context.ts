import { DEFAULT_GATEWAY_OPTIONS, type GatewayOptions } from '../../../../src/api/http/options.ts'
import { ClientAddresses } from '../../../../src/api/http/server/client-address.ts'
import type { GatewayContext } from '../../../../src/api/http/server/context.ts'
import { Caller } from '../../../../src/api/service/caller.ts'
import type { Ports } from '../../../../src/api/service/ports.ts'
import { ApiService } from '../../../../src/api/service/service.ts'
import { accountOf } from './accounts.ts'

/** What a gateway shares, without its listener. Logged errors are added to `errors`. */
export function contextOf(
  ports: Ports,
  more: Partial<GatewayOptions> = {},
  errors: unknown[] = [],
): GatewayContext {
  const log = { info() {}, warn() {}, error: (fields: unknown) => void errors.push(fields) }
  const options = {
    ...DEFAULT_GATEWAY_OPTIONS,
    version: '0.0.0',
    metrics: () => Promise.resolve(''),
    log,
    ...more,
  }
  return { service: new ApiService(ports, options), ports, options, addresses: new ClientAddresses([]) }
}

/** A caller that came by no protocol. By default it is an anonymous one on the broker's machine. */
export function callerOf(
  { service, ports }: GatewayContext,
  principal = ports.access.resolve({ kind: 'anonymous', isRemote: false }),
): Caller {
  const address = '127.0.0.1'
  const account = accountOf(undefined, service.pools)
  const caller = new Caller(service, {
    requestId: 'r1',
    path: '/',
    host: 'localhost:8080',
    address,
    peer: address,
    account,
  })
  caller.become(principal, { rule: 'anyone' })
  return caller
}
