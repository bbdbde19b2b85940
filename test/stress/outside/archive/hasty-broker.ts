// Like `synod serve --ready-json`, with a time limit for uploads that no setting offers. An erasure then waits 9 s instead of 90 s
// for an upload that a kill has interrupted.
import { startBroker } from '../../../../src/broker/broker.ts'
import { loadConfig } from '../../../../src/broker/config/config.ts'
import { configFields } from '../../../../src/broker/config/schema.ts'

const { argv, env } = process
const given = configFields().filter(({ flag }) => argv.includes(flag))
const flags = Object.fromEntries(given.map(({ path, flag }) => [path, argv[argv.indexOf(flag) + 1]!]))
const { config } = loadConfig({ file: undefined, env, flags })
const broker = await startBroker({ ...config, overrides: { archiveUploadMs: 6_000 } })
await broker.ready
console.log(JSON.stringify({ ready: true }))
await broker.done
