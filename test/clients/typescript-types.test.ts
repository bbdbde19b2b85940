import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { createSynodClient, InvalidValue } from 'synod-client'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { eventually } from '../support/eventually.ts'
import { pluck } from '../support/lists.ts'
import { startLocalBroker } from '../support/local-broker.ts'

const schema = z.object({ total: z.number().transform(String) })

async function first<Item>(items: AsyncIterable<Item>, count = 1): Promise<Item[]> {
  const taken: Item[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}

test('typed values in the TypeScript client', async (t) => {
  const { publicUrl: url } = await startLocalBroker(t)
  const client = createSynodClient(url, { WebSocket, onWarning: () => {} })
  await client.createTopic('mixed')
  await client.produce('mixed', [{ value: { total: 1 } }, { value: { total: 'x' } }, { value: { total: 3 } }])
  const VALID = [{ total: '1' }, { total: '3' }]

  await t.test('a produce checks its values first, and sends them as they were given', async () => {
    await client.createTopic('sent')
    // @ts-expect-error The validator gives the type.
    const wrong = client.produce('sent', [{ value: { total: 1 } }, { value: { total: 'x' } }], { schema })
    await assert.rejects(wrong, /^InvalidValue: Record 1 of the call does not match the schema at \/total: /)
    await client.produce('sent', [{ value: { total: 2 } }, { key: 'gone' }], { schema })
    assert.deepEqual(pluck((await client.readPage('sent')).records, 'value'), [{ total: 2 }, undefined])
  })

  await t.test('a read ends at an invalid record, or skips it after onInvalid', async () => {
    await assert.rejects(first(client.subscribe('mixed', { schema }), 2), /Record mixed\/0@1 does not match/)
    await assert.rejects(client.readPage('mixed', { schema }), InvalidValue)
    const skipped: unknown[] = []
    const options = { schema, onInvalid: ({ record }: InvalidValue) => skipped.push(record.value) }
    const [batch] = await first(client.subscribeBatches('mixed', { ...options, limit: 3 }))
    for (const records of [
      await first(client.subscribe('mixed', options), 2),
      await first(client.stream('mixed', options), 2),
      (await client.readPage('mixed', options)).records,
      batch!.records,
    ])
      assert.deepEqual(pluck(records, 'value') satisfies { total: string }[], VALID)
    assert.equal(Buffer.from(batch!.rawValues[1]!).toString(), '{"total":3}')
    assert.equal(skipped.length, 4)
  })

  await t.test(
    'a worker never gets an invalid record, which fails with the field as its reason',
    async () => {
      type Options = { group: string; schema: typeof schema; signal: AbortSignal }
      const forms: Record<
        string,
        (options: Options, take: (record: { value: unknown }) => void) => Promise<void>
      > = {
        work: (options, take) => client.work('mixed', options, take),
        workBatch: (options, take) => client.workBatch('mixed', options, (records) => records.forEach(take)),
        async consume(options, take) {
          for await (const record of client.consume('mixed', options)) take(record)
        },
        async consumeBatches(options, take) {
          for await (const records of client.consumeBatches('mixed', options)) records.forEach(take)
        },
      }
      for (const mode of ['queue', 'ordered'])
        for (const [name, form] of Object.entries(forms)) {
          const [group, stop, values] = [`${mode}-${name}`, new AbortController(), [] as unknown[]]
          const path = `/v1/topics/mixed/groups/${group}`
          const body = JSON.stringify({ mode, config: { maxAttempts: 1 } })
          await client.send(
            new Request(url + path, { method: 'PUT', body, headers: { 'content-type': 'application/json' } }),
          )
          const working = form({ group, schema, signal: stop.signal }, ({ value }) => void values.push(value))
          await eventually(async () => {
            assert.deepEqual(values, VALID, group)
            assert.match(
              JSON.stringify(await client.get(`${path}/records?state=parked`)),
              /0@1 does not match the schema at \/total/,
            )
          }).finally(() => stop.abort())
          await working
        }
    },
  )

  await t.test('64-bit integers stay exact in every way to write and to read', async () => {
    const exact = createSynodClient(url, { WebSocket, bigints: true })
    const value = {
      id: 2n ** 63n - 1n,
      low: [-(2n ** 53n)],
      safe: 2 ** 53 - 1,
      text: '"\\ 9223372036854775807',
      part: 0.1234567890123456,
    }
    const record = { key: 'k', value }
    await exact.createTopic('long', { config: { keyIndex: true } })
    await client.produce('long', [record])
    await client.produce('long', [record], { idempotencyKey: 'alone' })
    await client.transact([{ topic: 'long', ...record }])
    await client.ingest('long', [record], { loadId: 'load' })
    await client.values('long').put('k', { value })
    await client.produceLater('long', record, { delayMs: 1 })
    for (const records of [
      await first(exact.subscribe('long'), 6),
      await first(exact.subscribe('lon*'), 6),
      await first(exact.stream('long')),
      await first(exact.consume('long', { group: 'g' })),
      (await exact.readPage('long')).records,
      [(await exact.values('long').get('k'))!],
    ])
      for (const each of records) assert.deepEqual(each.value, value)
    assert.equal((await client.readPage<{ id: number }>('long')).records[0]!.value.id, 2 ** 63)
  })
})

test('the examples of the README, of the docstrings and of the page on schemas compile with `strict`', (t) => {
  // Imports resolve only inside the repository.
  const folder = `dist/examples-${process.pid}`
  mkdirSync(folder)
  t.after(() => rmSync(folder, { recursive: true }))
  const pages = ['clients/typescript/README.md', 'docs/guides/schemas.md'].map((path) =>
    readFileSync(path, 'utf8'),
  )
  const examples = pages.flatMap((page) => [...page.matchAll(/^```[jt]s\n(.*?)^```/gms)])
  const source = readFileSync('clients/typescript/src/client.ts', 'utf8').replaceAll(/^ +\* /gm, '')
  examples.push(...source.matchAll(/^@example\n(.*?)\*\//gms))
  assert.ok(examples.length >= 13)
  for (const [index, [, code]] of examples.entries()) writeFileSync(`${folder}/${index}.mts`, code!)
  const given = `declare const client: import('synod-client').SynodClient
    declare const createSynodClient: typeof import('synod-client').createSynodClient
    declare function insertRows(rows: readonly unknown[]): Promise<void>`
  writeFileSync(`${folder}/given.d.ts`, given)
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    module: 'nodenext',
    target: 'es2022',
    customConditions: ['synod-source'],
    allowImportingTsExtensions: true,
  }
  writeFileSync(`${folder}/tsconfig.json`, JSON.stringify({ compilerOptions }))
  const { status, stdout } = spawnSync('node_modules/.bin/tsc', ['-p', folder], { encoding: 'utf8' })
  assert.equal(status, 0, stdout)
})
