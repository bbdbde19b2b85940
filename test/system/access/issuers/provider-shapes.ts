import { randomUUID } from 'node:crypto'
import type { Algorithm } from '../../../../src/services/access/issuers.ts'

/** A JWT as a provider documents it, and what the example in the manual must make of it. */
export interface Shape {
  readonly algorithm?: Algorithm
  /** Default: `typ: JWT`. */
  readonly header?: object
  /** The members that the provider adds to its public key. Default: `use` and `alg`. */
  readonly key?: object
  readonly claims: object
  readonly subject: string
  readonly grants: readonly string[]
}

const ID = '0b8f6c1e-52d4-4a7b-9c3e-7d1f2a6b8e90'
const NO_TYPE = { typ: undefined }
const ENTRA_KEY = { use: 'sig', x5t: 'kWbkaa6qs8wsTnBwiiNYOhHbnAw', x5c: ['MIIC'.repeat(260)] }
const ENTRA = {
  aio: 'A'.repeat(200),
  oid: ID,
  sub: 'HKZpfaHyWadeOouYlitjrI-KffTm222X5rrV3xDqfKQ',
  tid: 'TENANT_ID',
}
const COGNITO = { token_use: 'access', version: 2, auth_time: 1, jti: ID }
const GITHUB = { ref: 'refs/heads/main', ref_protected: 'true', event_name: 'push', run_id: '8812345678' }

/** By the heading of the example in docs/guides/identity-providers.md. */
export const SHAPES: Readonly<Record<string, readonly Shape[]>> = {
  Keycloak: [
    {
      claims: {
        aud: ['synod', 'account'],
        sub: ID,
        typ: 'Bearer',
        azp: 'synod-console',
        realm_access: { roles: ['default-roles-corp', 'offline_access', 'analyst'] },
        resource_access: { synod: { roles: ['writer'] }, account: { roles: ['manage-account'] } },
        scope: 'openid profile email',
        email_verified: true,
        groups: ['/shop/support'],
      },
      subject: ID,
      grants: ['observe', 'produce:orders', 'read:orders'],
    },
  ],
  'Entra ID': [
    {
      key: { ...ENTRA_KEY, issuer: 'https://login.microsoftonline.com/{tenantid}/v2.0' },
      claims: {
        ...ENTRA,
        aud: 'CLIENT_ID',
        azp: 'CLIENT_ID',
        groups: [...Array.from({ length: 199 }, () => randomUUID()), '5f3c1a9e-7b2d-4c68-9e41-0d8a6b7c2f15'],
        roles: ['Orders.Read'],
        scp: 'access',
        ver: '2.0',
      },
      subject: ID,
      grants: ['read:orders', 'observe'],
    },
  ],
  'Entra ID, version 1': ['api://CLIENT_ID', 'CLIENT_ID'].map((aud) => ({
    header: { x5t: ENTRA_KEY.x5t },
    key: ENTRA_KEY,
    claims: { ...ENTRA, aud, appid: randomUUID(), appidacr: '1', roles: ['Orders.Write'], ver: '1.0' },
    subject: ID,
    grants: ['produce:orders'],
  })),
  Okta: [
    {
      header: NO_TYPE,
      claims: {
        ver: 1,
        aud: 'api://default',
        cid: 'CLIENT_ID',
        uid: '00u1ab2cd3EF4gh5i6j7',
        sub: 'ada@example.org',
        scp: ['openid', 'orders.read'],
        groups: ['Everyone', 'Platform Team'],
      },
      subject: 'ada@example.org',
      grants: ['read:orders', 'observe'],
    },
  ],
  Auth0: [
    {
      claims: {
        'https://example.org/roles': ['support'],
        sub: 'auth0|64f1c2ab9d3e',
        aud: ['https://synod.example.org', 'https://example.eu.auth0.com/userinfo'],
        azp: 'CLIENT_ID',
        scope: 'openid',
        permissions: ['read:orders-eu', 'read:salaries'],
      },
      subject: 'auth0|64f1c2ab9d3e',
      grants: ['observe', 'read:orders-eu'],
    },
  ],
  'Amazon Cognito': [
    {
      header: NO_TYPE,
      claims: {
        ...COGNITO,
        sub: ID,
        client_id: 'CLIENT_ID',
        'cognito:groups': ['support'],
        scope: 'openid',
        username: 'ada',
      },
      subject: ID,
      grants: ['observe'],
    },
    {
      header: NO_TYPE,
      claims: {
        ...COGNITO,
        sub: 'MACHINE_CLIENT_ID',
        client_id: 'MACHINE_CLIENT_ID',
        scope: 'synod/produce',
      },
      subject: 'MACHINE_CLIENT_ID',
      grants: ['produce:orders'],
    },
  ],
  Google: [
    { sub: '104029292853099978293', email: 'shop@acme.iam.gserviceaccount.com', grants: ['produce:orders'] },
    { sub: '110169484474386276334', email: 'ada@example.org', hd: 'example.org', grants: ['observe'] },
    { sub: '104029292853099978294', email: 'eve@example.org', grants: [] },
  ].map(({ grants, ...claims }) => ({
    claims: { aud: 'https://synod.example.org', azp: claims.sub, email_verified: true, ...claims },
    subject: claims.sub,
    grants,
  })),
  'GitHub Actions': [
    {
      repository: 'acme/shop',
      repository_owner_id: '65',
      grants: ['produce:deployments', 'read:deployments'],
    },
    { repository: 'eve/shop', repository_owner_id: '650', grants: [] },
  ].map(({ grants, ...claims }) => {
    const sub = `repo:${claims.repository}:ref:refs/heads/main`
    return { claims: { ...GITHUB, aud: 'synod', sub, ...claims }, subject: sub, grants }
  }),
  'Duende IdentityServer': [
    {
      header: { typ: 'at+jwt' },
      key: { use: 'sig', alg: 'RS256', x5c: null, crv: null, x: null, y: null, d: null, key_ops: [] },
      claims: { aud: 'synod', client_id: 'billing', scope: ['invoices.write'], jti: ID },
      subject: 'client:billing',
      grants: ['produce:invoices'],
    },
  ],
  Logto: [
    {
      algorithm: 'ES384',
      header: { typ: 'at+jwt' },
      claims: {
        aud: 'https://synod.example.org',
        sub: 'k3x9q2m7v1ab',
        client_id: 'CLIENT_ID',
        scope: 'read:orders',
      },
      subject: 'k3x9q2m7v1ab',
      grants: ['read:orders'],
    },
  ],
  Zitadel: [
    {
      claims: {
        aud: ['CLIENT_ID', '252855702316398078'],
        sub: '383942323576245195',
        client_id: 'CLIENT_ID',
        'urn:zitadel:iam:org:project:roles': {
          support: { '178204173316174999': 'partner.zitadel.cloud' },
          writer: { '178204173316174381': 'example.zitadel.cloud' },
        },
      },
      subject: '383942323576245195',
      grants: ['observe', 'produce:orders'],
    },
  ],
  'Kubernetes service accounts': [
    { namespace: 'prod', name: 'billing', grants: ['produce:invoices', 'read:orders', 'join:billing'] },
    { namespace: 'monitoring', name: 'default', grants: ['observe'] },
  ].map(({ namespace, name, grants }) => {
    const sub = `system:serviceaccount:${namespace}:${name}`
    const pod = { namespace, pod: { name: `${name}-0`, uid: ID }, serviceaccount: { name, uid: ID } }
    return { header: NO_TYPE, claims: { aud: ['synod'], sub, 'kubernetes.io': pod }, subject: sub, grants }
  }),
}
