import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { PARKING_QUEUE, startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { eventually } from '../../support/eventually.ts'
import { commandsAt } from '../run-command.ts'

test('synod group', async (t) => {
  const { api, scene, url } = await startGroupBroker(t)
  const run = (words: string) => commandsAt(url)(`group ${words}`)

  await t.test('creates, changes, pauses, lists and deletes a group', async () => {
    const { name } = await scene([3])
    assert.match(await run('list'), /^No groups/)
    assert.match(
      await run(`create ${name} g --mode queue --from -2 --set retryMs=7`),
      /^Created .* queue mode/,
    )
    assert.match(await run(`create ${name} g`), /already exists/)
    await assert.rejects(run(`create ${name} g --set retryMs=8`), { hint: /synod group set/ })
    assert.match(
      await run(`set ${name} g leaseMs=9000 maxAttempts=null`),
      /leaseMs=9s .*maxAttempts=null +retryMs=7/,
    )
    assert.match(await run(`pause ${name} g`), /\n.*delivers no records until it is resumed/)
    assert.match(await run(`list ${name}`), /g +queue +paused +- +2 /)
    assert.match(await run(`show ${name} g`), /2 records and .* behind.*synod group resume/s)
    await run(`resume ${name} g`)
    assert.equal(JSON.parse(await run('list --json')).groups[0].paused, false)
    await assert.rejects(run(`delete ${name} g`), {
      exitCode: 64,
      message: /the cluster \S+ at http/,
      hint: /--yes/,
    })
    await assert.rejects(commandsAt(url)(`topic delete ${name}`), {
      exitCode: 64,
      message: /^In the cluster \S+ at http.* all 3 records\./s,
    })
    await assert.rejects(run(`delete ${name} .. --yes`), { exitCode: 64 })
    await run(`delete ${name} g --yes`)
    await assert.rejects(run(`show ${name} g`), { exitCode: 1, hint: /synod group list/ })
  })

  await t.test('explains common mistakes', async () => {
    const { name } = await scene([1], PARKING_QUEUE)
    await assert.rejects(run(`show g ${name}`), { hint: /topic first/ })
    await assert.rejects(run(`set ${name} g mode=ordered`), { exitCode: 64, hint: /--mode ordered/ })
    await assert.rejects(run(`set ${name} g leaseMs=10sec`), /leaseMs takes a duration with its unit/)
    await assert.rejects(run(`replay ${name} g 6`), { exitCode: 64, message: /PARTITION@OFFSET/ })
    await assert.rejects(run(`replay ${name} g 0@99`), {
      exitCode: 1,
      message: /0@99 is not parked/,
    })
  })

  await t.test('shows the setting order only for a queue', async () => {
    const { name } = await scene([0], PARKING_QUEUE)
    await run(`create ${name} ordered`)
    assert.match(await run(`show ${name} g`), /order=/)
    assert.doesNotMatch(await run(`show ${name} ordered`), /order=/)
  })

  await t.test('seek shows its effect', async () => {
    const { name } = await scene([3, 1], {})
    assert.match(
      await run(`seek ${name} g --to latest --dry-run`),
      /skips 3 records.*skips 1 record\n.*dry run/s,
    )
    assert.match(await run(`seek ${name} g --to latest --partition 0`), /0 +0 +3 +skips 3 records\n\nMoved/)
    assert.match(await run(`seek ${name} g --to earliest`), /repeats 3 records.*same position/s)
  })

  await t.test(
    'records prints all pages with exact values and harmless reasons, and replays or dismisses',
    async () => {
      const { name, topic, fetch } = await scene([100], PARKING_QUEUE)
      const value = '{"id":12345678901234567890,"text":"}{"}'
      await api.post(`${topic}/records`).type('json').send(value).expect(201)
      let last = await fetch('limit=200')
      while (last.delivery !== undefined) last = await fetch(`wait=0&failed=${last.delivery}&reason=%1B[2J`)
      const text = await run(`records ${name} g --state parked`)
      assert.ok(text.includes(`0@100 ${value}\n`), text)
      assert.match(text, /after 1 attempt: \\x1b\[2J\n.*101 parked records/)
      assert.equal((await run(`records ${name} g --state parked --json`)).split('\n').length, 101)
      assert.match(await run(`seek ${name} g --to latest --dry-run`), /same position/)
      assert.equal(await run(`replay ${name} g 0@1 0@999`), 'Replayed 1 record.\n1 record was not parked.')
      assert.equal(await run(`job ${name} g 0@1`), 'Record 0@1: waiting.')
      assert.equal(await run(`dismiss ${name} g --all --yes`), 'Dismissed 100 records.')
    },
  )

  await t.test('show explains a stuck partition', async () => {
    const { name, fetch } = await scene([1], { config: { retryMs: 0 } })
    let last = await fetch()
    for (let count = 0; count < 3; count++) last = await fetch(`failed=${last.delivery}&reason=broken`)
    assert.match(await run(`show ${name} g`), /Partition 0 is stuck at offset 0 after 3 attempts: broken/)
    assert.match(await run('list'), new RegExp(`^topic .*\\n${name} +g +ordered +stuck`))
  })

  await t.test('shows and removes a member', async () => {
    const { name, topic, fetch } = await scene([0, 0], {})
    const socket = new WebSocket(`${url.replace('http', 'ws')}${topic}/subscribe?group=g&member=ann`)
    await eventually(async () => assert.match(await run(`show ${name} g`), /^ann +0,1 /m))
    assert.equal((await fetch('wait=0')).why, 'owned-by-members')
    socket.terminate()
    await run(`remove-member ${name} g ann`)
    assert.deepEqual(JSON.parse(await run(`show ${name} g --json`)).members, [])
  })
})
