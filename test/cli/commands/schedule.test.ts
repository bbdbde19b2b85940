import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { produce } from '../../../src/cli/commands/records/produce.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { collectOutput } from '../run-command.ts'
import { startTopicBroker } from '../topic-scene.ts'

test('synod schedule', async (t) => {
  const openTopic = await startTopicBroker(t)

  await t.test('puts, lists, shows, moves, runs and cancels', async (t) => {
    const { name, direct, stored } = await openTopic(t)
    const schedule = (verb: string, rest = '') => direct(`schedule ${verb} ${name} ${rest}`.trim())
    assert.equal(await schedule('list'), `Topic ${name} has no schedules.`)
    assert.match(
      await schedule('set', 'a {"id":12345678901234567890} --delay 3h --key k'),
      /^Created schedule a .* \(in 3 h\)\.$/,
    )
    await schedule('set', 'b old --delay 1h')
    assert.match(
      await schedule('set', 'b \u001b[2J --cron @yearly --delay 4h --time-zone Asia/Tokyo'),
      /^Replaced schedule b/,
    )
    const [, first, second] = (await schedule('list')).split('\n')
    assert.match(first!, /^a +\S+Z +in 3 h +- +anonymous +k +\{"id":12345678901234567890\}$/)
    assert.match(second!, /^b .* @yearly \(Asia\/Tokyo\) +anonymous +- +\\x1b\[2J$/)
    assert.match(await schedule('list', '--recurring'), /^NAME.*\nb .*$/)
    assert.match(await schedule('list', '--key-prefix k'), /^NAME.*\na .*$/)
    assert.equal(
      await schedule('list', '--recurring --prefix a'),
      `Topic ${name} has no recurring schedules whose name begins with “a”.`,
    )
    assert.match(
      await schedule('show', 'a'),
      /^Schedule a .*\nowner +anonymous\nkey +k\nvalue +\{"id":12345678901234567890\}$/,
    )
    assert.equal(await schedule('cancel', 'b'), `Cancelled schedule b of ${name}.`)
    assert.match(await schedule('move', 'a --delay 5h'), /^Schedule a .* is now due .* \(in 5 h\)\.$/)
    await schedule('run', 'a')
    await eventually(async () => assert.deepEqual(await stored(), ['0@0 k {"id":12345678901234567890}']))
    await assert.rejects(schedule('cancel', 'a'), { exitCode: EXIT.refused, message: /too late/ })
    await assert.rejects(schedule('show', 'c'), { hint: `To see the schedules: synod schedule list ${name}` })
    await assert.rejects(schedule('set', 'c hello'), { exitCode: EXIT.usage, message: /no time/ })
  })

  await t.test('produce --at schedules each line, in order', async (t) => {
    const { name, cluster, stored } = await openTopic(t)
    const { output, lines } = collectOutput()
    const options = { cluster, batch: 1_000, retryFor: 30_000, at: '2020-01-01T00:00:00Z' }
    await produce(name, options, Readable.from([Buffer.from('one\n[2]\n')]), output)
    assert.equal(lines.filter((line) => line.startsWith('Created schedule ')).length, 2)
    await eventually(async () => assert.deepEqual(await stored(), ['0@0 one', '0@1 [2]']))
  })
})
