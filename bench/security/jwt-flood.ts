// Floods one broker with forged credentials while a client with a valid JWT produces. Wrong keys cost no cryptography, so
// they show what any flood does. Usage: npm run bench -- jwt-flood [connections] [seconds]
import { Agent, request } from 'node:http'
import { generateKey } from '../../src/services/access/keys.ts'
import { encode, SigningKey } from '../../test/services/access/issuers/test-issuer.ts'
import { bearer } from '../../test/system/access/secured-cluster.ts'
import { launchDev } from '../../test/support/dev-cluster.ts'
import { folderUntilExit } from '../support/run.ts'

const [connections = 1_500, seconds = 10] = process.argv.slice(2).map(Number)
const folder = folderUntilExit()
const cluster = await launchDev({ folder })
const [own, flooding] = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })]

function send(agent: Agent, line: string, credential?: string, body?: object): Promise<string> {
  const [method, path] = line.split(' ')
  return new Promise((resolve) =>
    request(`${cluster.broker('1').url}${path}`, { method, agent, headers: bearer(credential) }, (response) =>
      response.resume().on('end', () => resolve(String(response.statusCode))),
    )
      .on('error', ({ message }) => resolve(message))
      .end(body && JSON.stringify(body)),
  )
}

/** Repeats a request on several connections, and describes the outcomes. */
async function repeat(count: number, run: () => Promise<string>): Promise<string> {
  const outcomes: Record<string, number> = {}
  const untilMs = performance.now() + seconds * 1_000
  let slowestMs = 0
  const loop = async () => {
    for (let startMs = performance.now(); startMs < untilMs; startMs = performance.now()) {
      const outcome = await run()
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
      slowestMs = Math.max(slowestMs, performance.now() - startMs)
    }
  }
  await Promise.all(Array.from({ length: count }, loop))
  return `${JSON.stringify(outcomes)}, slowest ${Math.round(slowestMs)} ms`
}

try {
  const key = new SigningKey('one')
  const claims = { iss: 'bench', aud: 'synod', sub: 'ada', exp: Date.now() / 1_000 + 3_600 }
  const [jwt, wrongKey] = [key.sign(claims), generateKey().text]
  const [header, , signature] = jwt.split('.')
  const issuer = { kind: 'jwt', issuer: 'bench', audience: 'synod', jwks: { keys: [key.jwk] } }
  await send(own, 'PUT /v1/issuers/bench', undefined, {
    ...issuer,
    rules: [{ claim: 'sub', grants: ['admin'] }],
  })
  await send(own, 'PUT /v1/topics/orders', jwt)
  for (const [name, count, forge] of [
    ['no flood', 0, () => ''],
    ['wrong keys', connections, () => wrongKey],
    ['forged JWTs', connections, () => `${header}.${encode({ ...claims, jti: Math.random() })}.${signature}`],
  ] as const) {
    const [produced, flood] = await Promise.all([
      repeat(1, () => send(own, 'POST /v1/topics/orders/records', jwt, {})),
      repeat(count, () => send(flooding, 'GET /v1/whoami', forge())),
    ])
    console.log(`${name.padEnd(12)} produce ${produced}${count === 0 ? '' : `; flood ${flood}`}`)
  }
} finally {
  for (const agent of [own, flooding]) agent.destroy()
  await cluster.stop()
}
