import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { runSynod } from '../run-synod.ts'

const Expiration = '2100-01-01T00:00:00Z'
const roleOf = (AccessKeyId: string) =>
  JSON.stringify({ AccessKeyId, SecretAccessKey: 's', Token: 't', Expiration })

/** What Amazon's services for credentials respond, by path. */
const RESPONSES: Readonly<Record<string, string>> = {
  '/container': roleOf('container'),
  '/latest/api/token': 'token',
  '/latest/meta-data/iam/security-credentials/': 'saver',
  '/latest/meta-data/iam/security-credentials/saver': roleOf('machine'),
  '/': `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>pod</AccessKeyId>
    <SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${Expiration}</Expiration>
    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
}

test('requests to S3 are signed with the credentials of a profile or a role', async (t) => {
  let signer = ''
  let region: string | undefined
  let failuresLeft = 0
  const server = createServer(({ url = '', headers }, response) => {
    if (failuresLeft-- > 0) return void response.writeHead(503).end()
    region = headers.authorization?.split('/')[2]
    signer = [
      /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1],
      headers['x-amz-security-token'],
    ].join()
    response.end(RESPONSES[url] ?? '<ListBucketResult></ListBucketResult>')
  }).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const home = tempDir(t)
  const file = join(home, 'credentials')
  writeFileSync(file, '[work]\naws_access_key_id=profile\naws_secret_access_key=s\naws_session_token=t\n')
  const inherited = Object.keys(process.env).filter((name) => name.startsWith('AWS_'))
  const list = (variables: Record<string, string>) =>
    runSynod(['backup', 'list', 's3://bucket'], {
      ...Object.fromEntries(inherited.map((name) => [name, ''])),
      HOME: home,
      AWS_ENDPOINT_URL: url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
      ...variables,
    })

  const pod = { AWS_WEB_IDENTITY_TOKEN_FILE: file, AWS_ROLE_ARN: 'arn:aws:iam::1:role/saver' }
  for (const [source, variables] of Object.entries({
    profile: { AWS_PROFILE: 'work', AWS_SHARED_CREDENTIALS_FILE: file },
    pod,
    container: { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/container` },
    machine: {},
  })) {
    const { err } = await list(variables)
    assert.equal(signer, `${source},t`, err)
  }
  const config = join(home, 'config')
  writeFileSync(config, `[profile work]\nregion=eu-north-1\nendpoint_url=${url}\n`)
  const profile = { AWS_PROFILE: 'work', AWS_SHARED_CREDENTIALS_FILE: file, AWS_CONFIG_FILE: config }
  await list({ ...profile, AWS_ENDPOINT_URL: '' })
  assert.deepEqual([signer, region], ['profile,t', 'eu-north-1'])
  // Amazon's SDK gives up after three attempts.
  failuresLeft = 3
  const { err } = await list(pod)
  assert.equal(signer, 'pod,t', err)
  const none = await list({ AWS_EC2_METADATA_DISABLED: 'true' })
  assert.match(none.err, /needs credentials.*AWS_ACCESS_KEY_ID/s)
  assert.equal(none.code, 64)
  const mistyped = await list({ AWS_EC2_METADATA_DISABLED: 'true', AWS_PROFILE: 'wrok' })
  assert.match(mistyped.err, /Check that profile/)
})
