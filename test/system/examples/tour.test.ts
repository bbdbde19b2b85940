import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { followExamples } from './examples.ts'
import { Reader } from '../../docs/reader.ts'
import { snippetsOf } from '../../docs/snippets.ts'

/** The snippets need curl and the standard POSIX tools. */
const without = process.platform === 'win32' ? 'The tour is for a POSIX shell.' : false

test(
  'docs/tutorials/tour.md does what it shows, from the first line to the last',
  { skip: without },
  async (t) => {
    const snippets = snippetsOf(readFileSync('docs/tutorials/tour.md', 'utf8'))
    assert.ok(snippets.length >= 15, `Only ${snippets.length} snippets were found.`)
    const reader = new Reader(t)
    for (const snippet of snippets) {
      assert.ok(snippet.shown !== undefined, `Line ${snippet.line} shows no answer.`)
      await reader.follow(snippet)
    }
    await followExamples(reader, 'typescript')
    await reader.stop()
  },
)

test('the snippets of README.md work as written', { skip: without }, async (t) => {
  const snippets = snippetsOf(readFileSync('README.md', 'utf8'))
  assert.ok(snippets.length >= 8, `Only ${snippets.length} snippets were found.`)
  const reader = new Reader(t)
  reader.have('app.ndjson', '{"text":"started"}\n')
  execSync('npm ci --prefer-offline --no-audit --prefix clients/typescript/tools')
  for (const snippet of snippets) await reader.follow(snippet)
  await reader.follow({
    language: 'sh',
    code: 'grep -q produceRecord synod-api.d.ts',
    line: 1,
    shown: undefined,
  })
  await followExamples(reader, 'typescript')
  await reader.stop()
})

test(
  'the snippets of docs/tutorials/groups.md, latest-values.md and transactions.md work as written',
  { skip: without },
  async (t) => {
    const snippets = ['tutorials/groups', 'guides/latest-values', 'guides/transactions'].flatMap((page) =>
      snippetsOf(readFileSync(`docs/${page}.md`, 'utf8')),
    )
    assert.ok(snippets.length >= 15, `Only ${snippets.length} snippets were found.`)
    const reader = new Reader(t)
    for (const snippet of [...snippetsOf('```sh\nnpm start\n```\n'), ...snippets])
      await reader.follow(snippet)
    await reader.stop()
  },
)

test('the snippets of docs/guides/selecting.md work as written', { skip: without }, async (t) => {
  const snippets = snippetsOf(readFileSync('docs/guides/selecting.md', 'utf8'))
  assert.ok(snippets.length >= 4, `Only ${snippets.length} snippets were found.`)
  const reader = new Reader(t)
  for (const snippet of [...snippetsOf('```sh\nnpm start\n```\n'), ...snippets]) await reader.follow(snippet)
  await reader.stop()
})

test(
  'docs/guides/log-shippers.md, docs/guides/traces.md and ship.sh work as written',
  { skip: without },
  async (t) => {
    const snippets = ['guides/log-shippers', 'guides/traces'].flatMap((page) =>
      snippetsOf(readFileSync(`docs/${page}.md`, 'utf8'), ['sh']),
    )
    assert.ok(snippets.length >= 4, `Only ${snippets.length} snippets were found.`)
    const reader = new Reader(t)
    for (const snippet of [...snippetsOf('```sh\nnpm start\n```\n'), ...snippets])
      await reader.follow(snippet)
    const code = `cat > ship.sh <<'END'\n${readFileSync('examples/curl/ship.sh', 'utf8')}END
seq 12000 > long.log && sh ship.sh long.log >/dev/null && sh ship.sh long.log
curl -s 'localhost:8080/v1/topics/logs/partitions/0/records?from=latest'\n`
    const shown =
      '{"accepted":10000,"splitLines":0,"duplicate":true}\n{"accepted":2000,"splitLines":0,"duplicate":true}\n{…"highWatermark":12004…}'
    await reader.follow({ language: 'sh', code, line: 1, shown })
    await reader.stop()
  },
)

test('the first commands of docs/guides/backup.md and docs/internals/backup-api.md work as written', async (t) => {
  const snippets = snippetsOf(readFileSync('docs/guides/backup.md', 'utf8'))
  assert.match(snippets[0]?.shown ?? '', /the first order/)
  const byHand = snippetsOf(readFileSync('docs/internals/backup-api.md', 'utf8'))
  const reader = new Reader(t)
  for (const snippet of [...snippetsOf('```sh\nnpm start\n```\n'), ...snippets, ...byHand])
    await reader.follow(snippet)
  await reader.stop()
})

test('docs/guides/schedules.md and later.sh work as written', { skip: without }, async (t) => {
  const snippets = snippetsOf(readFileSync('docs/guides/schedules.md', 'utf8'), ['sh'])
  assert.ok(snippets.length >= 4, `Only ${snippets.length} snippets were found.`)
  const reader = new Reader(t)
  for (const snippet of [...snippetsOf('```sh\nnpm start\n```\n'), ...snippets]) await reader.follow(snippet)
  const code = readFileSync('examples/curl/later.sh', 'utf8')
  await reader.follow({
    language: 'sh',
    code,
    line: 1,
    shown: '…"outcome":"cancelled"}\nWaiting…"value":{"to":"ada"}}…',
  })
  await reader.stop()
})

test('no recipe creates a topic that the README or the tour has already made with other settings', () => {
  const created = readFileSync('docs/guides/recipes.md', 'utf8').match(/(?<=create_topic\(")[^"]+/g) ?? []
  assert.ok(created.length > 0)
  const earlier = ['README.md', 'docs/tutorials/tour.md'].map((page) => readFileSync(page, 'utf8')).join()
  for (const topic of created)
    assert.doesNotMatch(earlier, new RegExp(`(topics/|create |produce )${topic}\\b`))
})

test('the drill of docs/guides/second-region.md works as written', { skip: without }, async (t) => {
  const drill = readFileSync('docs/guides/second-region.md', 'utf8').split('\n## The drill\n')[1]!
  const [east, west] = await freePorts(2, '127.0.0.1', new Set())
  const blocks = drill.split('```\n').filter((_, index) => index % 2 === 1)
  // The script waits where the guide tells its reader to.
  const code = blocks
    .join('')
    .replaceAll(
      /^synod dev .*--port (\d+).*/gm,
      '$&\nuntil curl -sf localhost:$1/readyz >&2; do sleep 0.2; done',
    )
    .replaceAll(
      /^(.* (\S+) --follow .*)&$/gm,
      '$1> $2.log &\nuntil grep -qs Copied $2.log; do sleep 0.2; done',
    )
    .replaceAll(/^synod tail .*/gm, '$& | cut -d " " -f 2 | xargs >> read')
    .replaceAll(/\b8[01]80\b/g, (port) => String(port === '8080' ? east : west))
    .replaceAll('synod ', 'npx synod ')
  const shown = '…\none two\none two three\none two three five\n'
  await new Reader(t).follow({ language: 'sh', code: `${code}wait\ncat read\n`, line: 1, shown })
})
