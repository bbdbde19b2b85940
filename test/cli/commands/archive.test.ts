import assert from 'node:assert/strict'
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { duckdbQuery, sparkQuery } from '../../../src/base/display/archive-query.ts'
import { within } from '../../support/eventually.ts'
import { released } from '../../support/released.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startSite } from '../backup/backup-scene.ts'
import { runHere } from '../run-command.ts'

test('synod topic files lists, queries, verifies and repairs an archive', async (t) => {
  const target = tempDir(t)
  const {
    direct: synod,
    topic,
    broker,
    url,
  } = await startSite(t, 1, { 'archive.target': target, 'archive.graceMs': '1s' })
  const run = (words: string) => runHere([...words.split(' '), '--url', url])
  await topic('orders', 5, '--partitions 2')
  assert.match(await synod('archive show'), /No topic has an archive\. To give a topic one/)
  assert.match(await synod('topic files orders'), /no archived files.*archive=true/)
  await assert.rejects(synod('topic files orders --query'), /no archived files/)
  assert.match((await run('topic set orders localRetentionMs=1s')).err, /no effect without archive=true/)
  await assert.rejects(synod('topic files --query orders'), /name goes before --query/)
  // Local limits delete nothing, so they need no --yes.
  await synod('topic set orders archive=true localRetentionMs=1s localRetentionBytes=1MiB')
  await released(broker.ports, 'orders', 5)
  await synod('topic trim orders --partition 0 --before 2 --yes')

  assert.match(
    await synod('topic files orders'),
    /^partition=0\/\S+ +0 to 4 +5 .*1 file with 5 records.*below offset 2/ms,
  )
  const address = await synod('topic files orders --addresses')
  assert.equal(JSON.parse(await synod('topic files orders --json')).files[0].address, address)
  assert.ok((await synod('topic files orders --query')).includes(`'${address}'\n]`))
  assert.match(await synod('topic files orders --query spark'), /^spark\.read.*`offset` < 2/s)
  assert.match(await synod('topic files orders --verify'), /^Checked 1 file\. None/)
  await assert.rejects(synod(`topic files orders --yes --repair ${address}`), /is intact/)

  const bytes = readFileSync(address)
  // The status follows each verification, in both directions.
  rmSync(address)
  assert.match((await run('topic files orders --verify')).err, /If the archive was moved/)
  assert.match(await synod('topic show orders'), /has a problem.*is missing/)
  writeFileSync(address, bytes)
  await synod('topic files orders --verify')
  assert.doesNotMatch(await synod('topic show orders'), /has a problem/)

  bytes[10]! ^= 1
  writeFileSync(address, bytes)
  const stray = join(dirname(address), 'stray.parquet')
  writeFileSync(stray, '')
  const { code, out, err } = await run('topic files orders --verify')
  assert.equal(code, 1)
  assert.match(out, /offsets 0 to 4, .*\npartition=0\/stray.parquet is unknown/)
  const repair = /To give a file up: synod (.*)/.exec(err)![1]!.replaceAll("'", '')
  await assert.rejects(synod(repair), /permanently give up.*deletes up to 5 records/s)
  await assert.rejects(synod(`topic files orders --repair ${stray}`), /may be the only copy/)
  await assert.rejects(synod('topic files orders --repair stray.parquet'), /does not end in partition=N/)

  assert.match(await synod('archive pause'), /^Deletions are paused/)
  await assert.rejects(synod(`topic files orders --yes --repair ${stray}`), /Deletions are paused/)
  assert.ok((await synod('archive show')).includes(`${target}\n\nDeletions are paused`))
  await synod('archive resume')
  assert.match(await synod(`topic files orders --yes --repair ${stray}`), /^Deleted/)
  assert.match(await synod(`${repair} --yes`), /^Replaced .* skip 3 offsets/)
  assert.equal((await run('topic files orders --verify')).code, 0)
  await within(30_000, () => assert.deepEqual([existsSync(stray), existsSync(address)], [false, false]))
})

test('synod archive rebuild loses nothing of a folder that comes back, and gives records up only in a second run', async (t) => {
  const target = join(tempDir(t), 'archive')
  const { direct: synod, topic, put, broker } = await startSite(t, 1, { 'archive.target': target })
  await assert.rejects(synod('archive rebuild'), /No topic has an archive/)
  await topic('orders', 5, '--set archive=true --set localRetentionMs=1s')
  await released(broker.ports, 'orders', 5)

  renameSync(target, `${target}-unmounted`)
  for (const words of ['archive rebuild', 'archive rebuild --give-up --yes'])
    await assert.rejects(synod(words), /orders has 5 offsets only in the old files/)
  await assert.rejects(synod('archive rebuild --yes'), /5 offsets were only in the missing files/)
  cpSync(`${target}-unmounted`, target, { recursive: true })
  assert.match(await synod('archive rebuild'), /has all files/)
  assert.match(await synod('topic files orders --verify'), /^Checked 1 file\. None/)

  renameSync(target, `${target}-lost`)
  await assert.rejects(synod('archive rebuild --yes'), /only in the missing files/)
  await assert.rejects(synod('archive rebuild --give-up'), /permanently give up the records at 5 offsets/)
  assert.match(await synod('archive rebuild --give-up --yes'), /^orders\/0 +1 +0 +5$/m)
  await put('orders', { text: 'new' })
  assert.equal((await released(broker.ports, 'orders', 6)).logStart, 5)
  assert.match(await synod('archive show'), /Deletions are paused/)
})

test('synod apply gives an existing topic an archive, and lowers its local limits without asking', async (t) => {
  const { direct: synod, topic, broker } = await startSite(t, 1, { 'archive.target': tempDir(t) })
  const file = join(tempDir(t), 'synod.yaml')
  await topic('orders', 3)
  for (const age of ['1d', '1s']) {
    writeFileSync(file, `topics:\n  orders:\n    config: { archive: true, localRetentionMs: ${age} }\n`)
    await synod(`apply -f ${file}`)
  }
  await released(broker.ports, 'orders', 3)
})

test('a query names each file, quotes its address, and leaves out trimmed records', () => {
  const location = "s3://bucket/o'brien[1]"
  const files = [
    { partition: 0, address: `${location}/partition=0/a.parquet` },
    { partition: 1, address: `${location}/partition=1/b.parquet`, trimmedBelow: 7 },
  ]
  const endpoint = new URL('http://user:secret@minio:9000')
  assert.equal(
    duckdbQuery('eu.orders', files, endpoint),
    `CREATE OR REPLACE SECRET synod (TYPE s3, PROVIDER credential_chain, ENDPOINT 'minio:9000', URL_STYLE 'path', USE_SSL false);
CREATE OR REPLACE VIEW "eu.orders" AS
SELECT *, CASE form WHEN 'json' THEN coalesce(try(decode(value)::JSON),
  try(regexp_replace(decode(value), '\\\\ud[89a-f]\\w\\w', '\\\\ufffd', 'gi')::JSON)) END AS json
FROM read_parquet([
  's3://bucket/o''brien[1]/partition=0/a.parquet',
  's3://bucket/o''brien[1]/partition=1/b.parquet'
], hive_partitioning = true)
WHERE NOT (partition = 1 AND "offset" < 7);
SELECT count(*) AS records FROM "eu.orders";`,
  )
  const spark = sparkQuery('eu.orders', location, files, endpoint)
  assert.ok(spark.includes(String.raw`"s3a://bucket/o'brien\\[1\\]/partition=1/b.parquet",`))
  assert.match(spark, /"fs.s3a.endpoint", "http:\/\/minio:9000".*TempView\("`eu_orders`"\)/s)
})
