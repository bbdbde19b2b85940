import { z } from '@hono/zod-openapi'

import { bounded, count } from '../../api/schemas.ts'
import { id } from './frame-ids.ts'

/** All that a session may send before it has authenticated. The longest JWT must fit. */
export const AUTH_BYTES_MAX = 32 * 1024

const auth = z
  .strictObject({
    type: z.literal('auth'),
    id,
    token: bounded(z.string().min(1).max(AUTH_BYTES_MAX)).openapi({
      description: 'A key, a token or a JWT.',
    }),
  })
  .openapi('AuthFrame', {
    description:
      'Gives the session its credentials, or renews them for the same principal. The response is `authenticated` ' +
      'or `error`. If the handshake had no credentials and the cluster needs some, this must be the first frame.',
  })

const authenticated = z
  .strictObject({
    type: z.literal('authenticated'),
    id,
    principal: z.string().openapi({ description: 'Identifies the caller.', example: 'key:KijqdREQEUr1' }),
    expiresInMs: count('The time until the credentials expire. Omitted if they never do.').optional(),
  })
  .openapi('AuthenticatedFrame', { description: 'The session now uses the credentials of `auth`.' })

const expiring = z
  .strictObject({ type: z.literal('expiring'), inMs: count('The time until the credentials expire.') })
  .openapi('ExpiringFrame', {
    description: 'The credentials expire soon. Send `auth` with new ones, or the session will be closed.',
  })

export const ACCESS_CLIENT_FRAMES = { auth } as const
export const ACCESS_SERVER_FRAMES = { authenticated, expiring } as const
