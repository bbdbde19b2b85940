import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { pluck } from '../../support/lists.ts'
import { runHere } from '../run-command.ts'
import { startBackupScene, startSite, type Site } from './backup-scene.ts'

const ISSUER = {
  kind: 'jwt',
  issuer: 'https://login.example.org',
  audience: 'synod',
  jwks: { keys: [generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' })] },
  rules: [{ claim: 'sub', value: '*', grants: ['read:orders'] }],
}

function synod({ url }: Site, key: string, words: string) {
  return runHere([...words.split(' '), '--url', url], { SYNOD_API_KEY: key })
}

test('keys and issuers return only by choice, and revoked ones are marked', async (t) => {
  const { source, fresh, folder } = await startBackupScene(t)
  await source.topic('orders', 1)
  const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
  const createApiKey = async (words: string) =>
    (await synod(source, ops, `api-key create ${words}`)).out.trim()
  const intern = await createApiKey('intern --grant read:* --grant manage:*')
  const headers = { authorization: `Bearer ${ops}`, 'content-type': 'application/json' }
  const put = await fetch(`${source.url}/v1/issuers/login`, {
    method: 'PUT',
    headers,
    body: JSON.stringify(ISSUER),
  })
  assert.equal(put.status, 201, await put.text())

  assert.match((await synod(source, intern, `backup create ${folder}`)).err, /needs the grant admin/)
  assert.match(
    (await synod(source, intern, `backup create ${folder}-own --topics *`)).out,
    /1 topic, 1 record\n/,
  )
  const { id } = JSON.parse((await synod(source, ops, `backup create ${folder} --json`)).out) as {
    id: string
  }
  await synod(source, ops, 'api-key revoke intern')
  await synod(source, ops, `backup create ${folder}`)
  const restore = (site: Site, key: string, words = '') =>
    synod(site, key, `backup restore ${folder} --backup ${id} ${words}`.trim())
  const isKnown = async (site: Site, key: string) => (await synod(site, key, 'whoami')).code === 0

  const asked = await restore(fresh, '')
  assert.equal(asked.code, 64)
  assert.match(asked.err, /\nintern +\w+ +.*read:\*.* REVOKED LATER\n.*\nlogin +jwt/s)
  assert.match(asked.err, /\nops +\w+ +admin\n/)
  assert.match((await restore(fresh, '', '--api-keys ops,nope')).err, /has no API key or issuer nope/)
  assert.equal(await fresh.direct('topic list'), '')

  const chosen = await restore(fresh, '', '--api-keys ops,login')
  assert.match(chosen.out, /\nops .*\nlogin .*Restored 1 topic, 1 record, 1 API key, 1 issuer/s)
  assert.match(chosen.err, /The cluster was open/)
  assert.deepEqual([await isKnown(fresh, ops), await isKnown(fresh, intern)], [true, false])
  assert.doesNotMatch((await synod(fresh, ops, 'api-key list')).out, /backup-restore/)

  const rest = await restore(fresh, ops, '--only-api-keys --api-keys all --json')
  const { keys, issuers } = JSON.parse(rest.out) as { keys: { name: string }[]; issuers: string[] }
  assert.deepEqual([pluck(keys, 'name'), issuers], [['intern'], []])
  assert.doesNotMatch(rest.out, /hash|scram/)
  assert.match(rest.err, /brings back intern, revoked.*already has ops and login/s)
  assert.ok(await isKnown(fresh, intern))
  assert.match((await restore(fresh, intern, '--only-api-keys --api-keys all')).err, /needs the grant admin/)

  const open = await startSite(t)
  assert.match((await restore(open, '', '--api-keys none')).out, /No API key was restored/)
  assert.match(
    (await restore(open, '', '--topics orders --rename orders=again')).out,
    /No API key was restored/,
  )
  assert.equal(await open.direct('topic list'), 'again\norders')
})

test('a schedule returns to its key, so one whose key was revoked stays stopped', async (t) => {
  const { source, fresh, folder } = await startBackupScene(t)
  await source.topic('mails', 0)
  const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
  const app = (await synod(source, ops, 'api-key create app --grant produce:mails')).out.trim()
  await synod(source, app, 'schedule set mails later hello --delay 1h')
  const schedule = async ({ url }: Site, topic: string) => {
    const headers = { authorization: `Bearer ${ops}` }
    const response = await fetch(`${url}/v1/topics/${topic}/schedules/later`, { headers })
    return (await response.json()) as { owner: string; problem?: string }
  }
  const before = await schedule(source, 'mails')
  await synod(source, ops, `backup create ${folder}`)
  await synod(fresh, '', `backup restore ${folder} --api-keys all`)
  assert.deepEqual(await schedule(fresh, 'mails'), before)
  assert.match((await synod(fresh, ops, 'api-key take-over ops anonymous')).out, /owns no schedule/)

  await synod(source, ops, 'api-key revoke app')
  await synod(source, ops, `backup restore ${folder} --topics mails --rename mails=again`)
  const { owner, problem } = await schedule(source, 'again')
  assert.equal(owner, before.owner)
  assert.match(problem ?? '', /lost all rights/)
})

test('a restore leaves out a stopped webhook, and names the owners whose schedules it takes over', async (t) => {
  const { source, fresh, folder } = await startBackupScene(t, { flags: { 'webhooks.allow': '127.0.0.1' } })
  await source.topic('mails', 0)
  const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
  const app = (await synod(source, ops, 'api-key create app --grant read:* --grant manage:*')).out.trim()
  await synod(source, app, 'webhook set mails out http://127.0.0.1:9/')
  await synod(source, ops, 'schedule set mails later hello --delay 1h')
  await synod(source, ops, 'api-key revoke app')
  await synod(source, ops, `backup create ${folder}`)
  const { out, err } = await synod(fresh, '', `backup restore ${folder} --api-keys none`)
  assert.match(out, /NOT restored: 1 webhook/)
  assert.match(err, /webhook out of mails is NOT restored.*was revoked/)
  assert.match(err, /schedules that api-key:\w+ had in mails now belong to you/)
})

test('the copying of dead letters stays stopped after a restore', async (t) => {
  const { source, fresh, folder } = await startBackupScene(t)
  for (const name of ['jobs', 'dead']) await source.topic(name, 0)
  const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
  const app = (await synod(source, ops, 'api-key create app --grant admin')).out.trim()
  for (const [group, key] of Object.entries({ running: ops, stopped: app })) {
    await synod(source, key, `group create jobs ${group}`)
    await synod(source, key, `group set jobs ${group} deadLetterTopic=dead`)
  }
  await synod(source, ops, 'api-key revoke app')
  await synod(source, ops, `backup create ${folder}`)
  const { err } = await synod(fresh, '', `backup restore ${folder} --api-keys none`)
  assert.match(err, /group stopped of jobs copies no dead letters/)
  const isStopped = async (group: string) =>
    (await fresh.direct(`group show jobs ${group} --json`)).includes('has no owner')
  assert.deepEqual([await isStopped('running'), await isStopped('stopped')], [false, true])
  await fresh.direct('group set jobs stopped deadLetterTopic=dead')
  assert.equal(await isStopped('stopped'), false)
})

test('a tenant restores its own topic, but opens no other term', async (t) => {
  const { source, folder } = await startBackupScene(t)
  await source.topic('own', 1)
  const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
  const app = (
    await synod(source, ops, 'api-key create app --grant read:own* --grant manage:own*')
  ).out.trim()
  await synod(source, app, `backup create ${folder} --topics own`)
  assert.equal((await synod(source, app, `backup restore ${folder} --rename own=own-copy`)).code, 0)
  const headers = { authorization: `Bearer ${app}` }
  const response = await fetch(`${source.url}/v1/topics/own/terms`, { method: 'POST', headers })
  assert.match(await response.text(), /needs the grant operate/)
})
