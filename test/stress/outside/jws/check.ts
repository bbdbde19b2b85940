import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { ALGORITHMS } from '../../../../src/services/access/issuers.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { readKeySet } from '../../../../src/services/access/jwt/public-keys.ts'
import { readSigned, findSigningKey } from '../../../../src/services/access/jwt/signature.ts'
import { ToolMissing, type CheckOutcome } from '../prepare.ts'

const MODULE = 'github.com/c2sp/wycheproof@v0.0.0-20260902155932-3fa63dd0344a'
const CHECKSUM = 'h1:pNbL2nztRsWfW/ispAwsvcDFxs9Id38uIsR2/Up5G2c='
const FILES = ['json_web_signature_test.json', 'json_web_key_test.json']
/** The signature is correct, but a smart card with a flawed generator made the key (CVE-2017-15361). Brokers do not look for that. */
const UNDETECTED = 'jws_rsa_roca_key'

type Keys = { readonly alg?: string; readonly keys?: readonly { readonly alg?: string }[] }

interface Group {
  readonly comment: string
  readonly public?: Keys
  readonly private: Keys
  readonly tests: readonly { readonly tcId: number; readonly jws: string; readonly result: string }[]
}

/** The vectors sign arbitrary bytes and not claims, so they enter below the HTTP API. */
export async function checkWithJwsVectors(): Promise<CheckOutcome> {
  const folder = download()
  const counts = { rejected: 0, accepted: 0, unsupported: 0 }
  const wrong: string[] = []
  for (const file of FILES) {
    const { testGroups } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as { testGroups: Group[] }
    for (const group of testGroups.filter(({ comment }) => comment !== UNDETECTED)) {
      const given = group.public ?? group.private
      const keys = given.keys ?? [given]
      for (const { tcId, jws, result } of group.tests) {
        const isValid = result === 'valid'
        const algorithm = algorithmOf(jws)
        // The examples of RFC 7520 come with keys that name another algorithm, and brokers let the key decide.
        const isKeysOwn = keys.some(({ alg = algorithm }) => alg === algorithm)
        const isExpected = isValid && isKeysOwn && ALGORITHMS.some((each) => each === algorithm)
        if ((await accepts(jws, keys)) !== isExpected) wrong.push(`${file} ${tcId}`)
        else counts[isExpected ? 'accepted' : isValid ? 'unsupported' : 'rejected']++
      }
    }
  }
  if (wrong.length > 0 || counts.accepted === 0)
    return { kind: 'failed', sentence: `These vectors have the wrong outcome: ${wrong.join(', ')}.` }
  return {
    kind: 'passed',
    sentence:
      `${counts.rejected} invalid vectors were rejected, ${counts.accepted} valid ones accepted, and ` +
      `${counts.unsupported} valid ones of other algorithms rejected. The ROCA key was skipped.`,
  }
}

async function accepts(jws: string, keys: readonly object[]): Promise<boolean> {
  try {
    return (await findSigningKey(readSigned(jws), readKeySet({ keys })!.keys)) !== undefined
  } catch (error) {
    if (error instanceof SynodError) return false
    throw error
  }
}

function algorithmOf(jws: string): string {
  return /"alg"\s*:\s*"(\w+)"/.exec(Buffer.from(jws.split('.')[0]!, 'base64url').toString())?.[1] ?? ''
}

/** Returns the folder of the vectors in Go's module cache. */
function download(): string {
  const { error, stdout } = spawnSync('go', ['mod', 'download', '-json', MODULE], {
    cwd: tmpdir(),
    encoding: 'utf8',
  })
  if (error !== undefined) throw new ToolMissing('Install Go, which downloads the vectors.')
  const module = JSON.parse(stdout) as { Dir: string; Sum?: string; Error?: string }
  if (module.Sum !== CHECKSUM) throw new Error(module.Error ?? `${MODULE} has another checksum.`)
  return join(module.Dir, 'testvectors_v1')
}
