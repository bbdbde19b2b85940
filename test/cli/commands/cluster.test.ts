// `synod cluster`, `broker`, `partition` and `operation`. Each step leaves the cluster to the next one.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { startLocalCluster } from '../../support/local-broker.ts'
import { startFaultyProxy } from '../faulty-proxy.ts'
import { commandsAt, runCommand, startCommand } from '../run-command.ts'

const operationIn = (text: string): string => /op\d+/.exec(text)?.[0] ?? assert.fail(text)

test('the commands that administer a cluster', async (t) => {
  const brokers = await startLocalCluster(t, 4, { leaderBalance: 'off' })
  const [url = '', , , lastUrl = ''] = pluck(brokers, 'publicUrl')
  const run = commandsAt(url)
  const prints = (words: string, pattern: RegExp) =>
    within(20_000, async () => assert.match(await run(words), pattern))
  await prints('cluster', /(alive[^]*){4}/)

  await t.test('cluster and broker list show the brokers, the controller and the load', async () => {
    const text = await run('cluster')
    assert.match(text, /^cluster \S+, named \S+, feature level \d/)
    assert.match(text, new RegExp(`^4 +${lastUrl} +alive `, 'm'))
    assert.match(text, / controller +\d+\.\d+\.\d+$/m)
    const overview = JSON.parse(await run('cluster --json'))
    assert.deepEqual(Object.keys(overview), ['id', 'name', 'controller', 'featureLevel', 'brokers'])
    await prints(
      'broker list',
      new RegExp(`^4 +${lastUrl} +(?:127.0.0.1:\\d+ +)?alive +active +broker-4 +0 +0 +[\\d.]+ \\w+`, 'm'),
    )
    assert.deepEqual(pluck(JSON.parse(await run('broker list --json')) as { id: string }[], 'id'), [
      '1',
      '2',
      '3',
      '4',
    ])
    assert.equal(await run('operation list'), 'There are no operations.')
  })

  await t.test('partition move changes the replicas or the leader', async () => {
    await run('topic create orders --partitions 4')
    const moved = await run('partition move orders 0 --replicas', '1, 2,4')
    assert.match(
      moved,
      /^op\d+ \(move-replicas, partition 0 of orders to 1, 2, 4\) is done, (\d) of \1 steps/,
    )
    assert.match(await run('operation list'), /op\d+ +move-replicas +partition 0 of orders to 1, 2, 4 +done/)
    await prints('partition move orders 0 --leader 2', /^Broker 2 is about to lead partition 0 of orders\.$/)
    await prints('topic show orders', /^0 +2 +1,2,4 /m)
    await prints(
      'partition move orders 0 --leader 2 --json',
      /^\{"topic":"orders","partition":0,"leader":"2"\}$/,
    )
    await assert.rejects(run('partition move orders 0 --leader 3'), {
      exitCode: EXIT.refused,
      message: /replica/,
    })
    await assert.rejects(run('partition move orders 0'), /either --leader or --replicas/)
    await assert.rejects(run('partition move orders 0 --replicas one'), /broker ids/)
  })

  await t.test('broker drain starts an operation, and a rebalance would undo it', async () => {
    const started = await run('broker drain 4 --no-wait')
    assert.match(
      started,
      /^(op\d+) \(drain-broker, broker 4\) is running, .*\nFollow it with: synod operation wait \1$/,
    )
    assert.match(await run(`operation wait ${operationIn(started)}`), /is done/)
    await prints('broker list', /^4 .* draining /m)
    assert.equal(await run('broker drain 4 --undo'), 'Broker 4 may hold replicas again.')
    await prints(
      'cluster rebalance --dry-run',
      /^orders\/\d +[123 ]+ [123 ]*4[^]*Replicas to copy: 3\. .*Nothing was changed/m,
    )
    assert.doesNotMatch(await run('operation list'), /rebalance/)
  })

  await t.test('broker stop-check says what would stop, and can wait until nothing would', async () => {
    await run('topic create solo --partitions 1 --replication-factor 1')
    await run('partition move solo 0 --replicas 4')
    const message =
      'Broker 4 must not stop now. Too few replicas would be in sync for solo/0 (fewer than 3 replicas).'
    await within(20_000, () =>
      assert.rejects(run('broker stop-check 4'), { exitCode: EXIT.tryAgain, message }),
    )
    const { lines, notes, ended } = await startCommand('broker', 'stop-check', '4', '--wait', '--url', url)
    await eventually(() => assert.deepEqual(notes, [`${message} Retrying.`]))
    await run('partition move solo 0 --replicas 1')
    await ended
    assert.deepEqual(lines, ['Broker 4 can stop: no write depends on it.'])
  })

  await t.test(
    'operation wait reports once why an operation is blocked, and fails if it is cancelled',
    async () => {
      await run('partition move solo 0 --replicas 4')
      await brokers[3]!.stop()
      await prints('cluster', /^4 .* dead /m)
      await prints('topic show solo', /^0 +none +4 +\? +\? +\? +\?$/m)
      const id = operationIn(await run('partition move solo 0 --replicas 1 --no-wait'))
      const { notes, ended } = await startCommand('operation', 'wait', id, '--url', url)
      await within(30_000, () => assert.equal(notes.length, 1))
      assert.equal(JSON.parse(await run(`operation cancel ${id} --json`)).state, 'cancelled')
      await assert.rejects(ended, { message: /is cancelled/, exitCode: EXIT.refused })
      assert.equal(notes.length, 1)
      await run('topic delete solo --yes')
    },
  )

  await t.test('broker remove polls other brokers if the one at --url is gone', async (t) => {
    const proxy = await startFaultyProxy(t, url)
    proxy.fault = ({ path }) => (path.startsWith('/v1/operations') ? 'lost-response' : undefined)
    assert.match(
      await commandsAt(proxy.url)('broker remove 4 --force'),
      /^op\d+ \(remove-broker, broker 4\) is done/,
    )
    assert.deepEqual(pluck(proxy.requests, 'path').slice(0, 2), ['/v1/brokers/4?force=true', '/v1/brokers'])
  })
})

test('an invalid operation id is a usage error', async () => {
  await assert.rejects(runCommand('operation', 'show', 'seven'), /op7/)
})

test('cluster recover loses no data unless the lost brokers are named', async () => {
  await assert.rejects(runCommand('cluster', 'recover', '--yes-lose-data'), /--lost/)
})
