import assert from 'node:assert/strict'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { json } from '../../../system/api.ts'
import type { CheckOutcome } from '../prepare.ts'
import { codeOfPage } from './manual.ts'
import { Scene } from './scene.ts'

const AVRO = 'application/vnd.kafka.avro.v2+json'
const SCHEMA = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'item', type: 'string' }] })

/** Follows docs/guides/kafka-moving.md: an Avro record goes in and out through the REST proxy, and its schema survives kills. */
export async function checkWithKarapace(): Promise<CheckOutcome> {
  const python = process.env['PYTHON_WITH_KARAPACE']
  if (python === undefined)
    return { kind: 'skipped', sentence: 'Set PYTHON_WITH_KARAPACE to a Python that has Karapace.' }
  return Scene.run(async (scene) => {
    await scene.createTopics('orders')
    const ports = await freePorts(2, '127.0.0.1', new Set())
    const [registryUrl, proxyUrl] = ports.map((port) => `http://127.0.0.1:${port}`) as [string, string]
    const [settings, registryLine, proxyLine] = codeOfPage('guides/kafka-moving.md', 'sh')
      .replace(/synod-1:9092|8081|8082/g, (text) =>
        String({ 8081: ports[0], 8082: ports[1] }[text] ?? scene.bootstrap),
      )
      .replaceAll('python ', 'exec "$0" ')
      .split(/\n\n|\s&\n/)
    const serve = (name: string, line = '') =>
      scene.serve({ name, words: ['sh', '-c', `${settings}\n${line}`, python] })
    const ask = async (url: string, body?: unknown, type = AVRO): Promise<string> => {
      const headers = { 'content-type': type, accept: body === undefined ? `${type}, */*` : '*/*' }
      const answer = await fetch(url, body === undefined ? { headers } : json('POST', body, headers))
      const text = await answer.text()
      assert.ok(answer.ok, text)
      return text
    }
    const registry = serve('registry', registryLine)
    serve('proxy', proxyLine)
    await scene.until(() =>
      ask(`${registryUrl}/subjects/orders-value/versions`, { schema: SCHEMA }, 'application/json'),
    )
    await scene.until(() => ask(`${proxyUrl}/topics/orders`, undefined, 'application/json'))
    await ask(`${proxyUrl}/topics/orders`, { value_schema: SCHEMA, records: [{ value: { item: 'tea' } }] })
    await scene.without(1, async () => {
      await scene.dismiss(registry).kill()
      serve('registry', registryLine)
      await scene.until(() =>
        ask(`${registryUrl}/subjects/orders-value/versions/1`, undefined, 'application/json'),
      )
      await ask(`${proxyUrl}/consumers/shop`, {
        name: 'one',
        format: 'avro',
        'auto.offset.reset': 'earliest',
      })
      const consumer = `${proxyUrl}/consumers/shop/instances/one`
      await ask(`${consumer}/subscription`, { topics: ['orders'] })
      await scene.until(async () =>
        assert.match(await ask(`${consumer}/records`), /"value": ?\{"item": ?"tea"\}/),
      )
    })
    return 'an Avro record went in and out through the REST proxy, over a kill of the registry and of a broker'
  })
}
