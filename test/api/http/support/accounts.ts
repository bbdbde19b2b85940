import { Socket } from 'node:net'
import { DEFAULT_GATEWAY_OPTIONS } from '../../../../src/api/http/options.ts'
import { ConnectionAccount } from '../../../../src/api/service/resources/connection-account.ts'
import { createPools } from '../../../../src/api/service/resources/pools.ts'
import { Pool, type Claim } from '../../../../src/base/pools/pool.ts'
import { anonymousHolder } from '../../../../src/base/pools/holder.ts'

/** A connection's place at a listener that has no limit. */
export function anyClaim(): Claim {
  return new Pool({ name: 'test', unit: 'connections', capacity: 1, loser: 'oldest' }).claim(
    anonymousHolder('127.0.0.1'),
  )
}

/** The account of a socket that no gateway has accepted. */
export function accountOf(
  socket = new Socket(),
  pools = createPools(DEFAULT_GATEWAY_OPTIONS),
): ConnectionAccount {
  const account = new ConnectionAccount(socket, pools, anyClaim())
  socket.once('close', () => account.close())
  return account
}
