import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SYSTEM_CLOCK as clock } from '../../../src/base/time/clock.ts'
import { Destinations, type DestinationOptions } from '../../../src/services/webhooks/destinations.ts'

const DNS: Readonly<Record<string, string[]>> = {
  'shop.example': ['93.184.216.34'],
  'inside.example': ['10.0.0.7'],
  'mixed.example': ['169.254.169.254', '93.184.216.34', '::1'],
  'mapped.example': ['::ffff:10.0.0.7'],
  'compatible.example': ['::93.184.216.34'],
  'broker-2': ['10.0.0.2'],
}

function check(url: string, options: Partial<DestinationOptions> = {}) {
  const resolve = (host: string) => Promise.resolve(DNS[host]!)
  const destinations = new Destinations({
    clock,
    allow: [],
    ownPorts: [],
    brokers: () => [],
    resolve,
    ...options,
  })
  return destinations.addressesOf(new URL(url), 'owner')
}

test('an internal address is forbidden, however it is written', async () => {
  const hosts = `127.0.0.1 127.1 2130706433 0x7f.1 0177.0.0.1 ①②⑦.0.0.1 localhost LOCALHOST. a.localhost 0 0.0.0.0 10.1.2.3 172.16.0.1
    192.168.1.1 169.254.169.254 0xa9fea9fe 100.100.100.200 192.0.0.192 198.18.0.1 224.0.0.1 240.0.0.1 255.255.255.255
    [::] [::1] [::ffff:127.0.0.1] [::ffff:a9fe:a9fe] [::127.0.0.1] [::ffff:0:7f00:1] [64:ff9b::a9fe:a9fe] [64:ff9b:1::a00:1]
    [2002:7f00:1::] [2001::1] [fd00:ec2::254] [fe80::1] [fec0::1] [ff02::1] inside.example mapped.example compatible.example`
  for (const host of hosts.split(/\s+/)) await assert.rejects(check(`https://${host}/`), /is not /, host)
})

test('a public address needs HTTPS, also behind NAT64', async () => {
  for (const host of ['shop.example', '93.184.216.34', '[2606:2800:220:1::1]', '[64:ff9b::5db8:d822]']) {
    assert.equal((await check(`https://${host}/`)).length, 1)
    await assert.rejects(check(`http://${host}/`), /must begin with https/)
  }
})

test('of the addresses of a name, only the permitted ones are used, and an error names none', async () => {
  assert.deepEqual(await check('https://mixed.example'), ['93.184.216.34'])
  await assert.rejects(check('https://inside.example'), ({ message }: Error) => !message.includes('10.0'))
})

test('webhooks.allow permits exactly its networks, also without HTTPS', async () => {
  const allow = ['10.0.0.0/24', 'fd00::5', 'loopback']
  for (const host of ['inside.example', 'mapped.example', '[fd00::5]', 'localhost', '127.8.8.8'])
    await check(`http://${host}`, { allow })
  for (const host of ['10.0.1.1', '[fd00::6]', '169.254.169.254'])
    await assert.rejects(check(`https://${host}`, { allow }), /webhooks.allow/)
  await assert.rejects(check('http://0.0.0.0', { allow: ['0.0.0.0/0'] }), /not the address of a receiver/)
})

test('the ports of brokers are forbidden even in an allowed network, but only at their addresses', async () => {
  const kafka = { host: 'kafka.example', port: 9092 }
  const brokers = () => [{ internalHost: 'broker-2', internalPort: 9080, publicUrl: 'http://b:8080', kafka }]
  const options = { allow: ['10.0.0.0/8', 'loopback'], ownPorts: [9100], brokers }
  for (const port of [8080, 9080, 9092, 9100]) {
    for (const host of ['10.0.0.2', 'broker-2', 'localhost', '127.0.0.2', '[::ffff:a00:2]'])
      await assert.rejects(check(`http://${host}:${port}`, options), /brokers themselves/)
    await check(`http://10.0.0.7:${port}`, options)
  }
  await check('http://10.0.0.2:3000', options)
})
