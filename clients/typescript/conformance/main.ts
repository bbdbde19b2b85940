/** The cases of clients/CONFORMANCE.md, for the TypeScript client. Arguments: the brokers' URLs, with commas, and the stub's. */
import { binaryKeys } from './binary-keys.ts'
import { breakCases } from './breaks.ts'
import { connectionCases } from './connections.ts'
import { ends } from './ends.ts'
import { errorCases } from './errors.ts'
import { generated } from './generated.ts'
import { hardJson } from './hard-json.ts'
import { keys, table } from './keys.ts'
import { pipelineCases } from './pipeline.ts'
import { recordCases } from './records.ts'
import { lostResponse, schedules } from './schedules.ts'
import { ask, hangUp, report } from './talk.ts'
import { traces } from './traces.ts'

const urls = (process.argv[2] ?? '').split(',')
const stubUrl = process.argv[3] ?? ''
const shared = { urls }
for (const [name, run] of recordCases(shared)) await report(name, run)
await report('hard-json', () => hardJson(urls))
await report('binary-keys', () => binaryKeys(urls))
await report('keys', () => keys(urls))
await report('traces', () => traces(urls))
await report('schedules', () => schedules(urls))
await report('generated', () => generated(urls, stubUrl))
await report('table', () => table(urls))
await report('ends', () => ends(urls))
for (const [name, run] of breakCases(shared)) await report(name, run)
await ask({ event: 'start-all' })
for (const [name, run] of errorCases(shared)) await report(name, run)
for (const [name, run] of pipelineCases(shared)) await report(name, run)
for (const [name, run] of connectionCases(urls, stubUrl)) await report(name, run)
await report('lost-response', () => lostResponse(stubUrl))
hangUp()
