import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { TestContext } from 'node:test'
import Provider from 'oidc-provider'
import { SigningKey } from '../../../services/access/issuers/test-issuer.ts'

export const CLIENT_ID = 'synod-console'
export const AUDIENCE = 'https://synod.example.org'

const FORM =
  '<title>Provider</title><form><input name="user" aria-label="User"><button>Continue</button></form>'

export interface OpenIdProvider {
  readonly url: string
  /** The groups of each user. Other users are turned away. */
  readonly groups: Map<string, readonly string[]>
  tokenSeconds: number
  allowsOrigin: boolean
}

/** A certified OpenID provider with one public client. It demands PKCE, and accepts each refresh token once. */
export async function startProvider(t: TestContext, redirectUri: string): Promise<OpenIdProvider> {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  // To a browser, the two names of this machine are different sites, as a provider and a broker are.
  const host = new URL(redirectUri).hostname === 'localhost' ? '127.0.0.1' : 'localhost'
  const url = `http://${host}:${(server.address() as AddressInfo).port}`
  const state: OpenIdProvider = { url, groups: new Map(), tokenSeconds: 600, allowsOrigin: true }
  const provider = new Provider(url, {
    clients: [
      {
        client_id: CLIENT_ID,
        token_endpoint_auth_method: 'none',
        redirect_uris: [redirectUri],
        grant_types: ['authorization_code', 'refresh_token'],
      },
    ],
    jwks: { keys: [new SigningKey('', 'RS256').privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['only for this test'] },
    claims: { openid: ['sub', 'groups'] },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, groups: state.groups.get(sub) }) }),
    extraTokenClaims: (_, token) => ({
      groups: 'accountId' in token ? state.groups.get(token.accountId) : [],
    }),
    clientBasedCORS: () => state.allowsOrigin,
    issueRefreshToken: () => true,
    ttl: {
      AccessToken: () => state.tokenSeconds,
      IdToken: 600,
      Interaction: 600,
      Session: 600,
      Grant: 600,
      RefreshToken: 600,
    },
    features: {
      devInteractions: { enabled: false },
      resourceIndicators: { getResourceServerInfo: () => ({ scope: 'api', accessTokenFormat: 'jwt' }) },
    },
  })
  const interact = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const accountId = new URL(request.url!, url).searchParams.get('user')
    if (accountId === null) return response.setHeader('Content-Type', 'text/html').end(FORM)
    if (!state.groups.has(accountId))
      return provider.interactionFinished(request, response, {
        error: 'access_denied',
        error_description: 'Unknown user',
      })
    const grant = new provider.Grant({ accountId, clientId: CLIENT_ID })
    grant.addOIDCScope('openid')
    grant.addResourceScope(AUDIENCE, 'api')
    return provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    })
  }
  const callback = provider.callback()
  server.on('request', (request, response) => {
    void (request.url!.startsWith('/interaction/') ? interact : callback)(request, response)
  })
  return state
}
