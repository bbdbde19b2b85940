import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupRecord } from 'synod-client'
import { recordInput } from '../../../src/cli/worker/command-input.ts'

const variablesOf = (headers: GroupRecord['headers']) =>
  recordInput({ key: 'k', headers, rawValue: () => undefined } as GroupRecord).variables

test('a null header is empty, and headers that no environment can hold are left out', () => {
  const small = variablesOf({ none: null })
  assert.deepEqual(
    [small['SYNOD_HEADER_NONE'], small['SYNOD_HEADERS'], small['SYNOD_OMITTED']],
    ['', '{"none":null}', ''],
  )
  const large = variablesOf({ stack: 'x'.repeat(200_000) })
  assert.deepEqual(
    [large['SYNOD_HEADER_STACK'], large['SYNOD_HEADERS'], large['SYNOD_OMITTED']],
    [undefined, '{}', '1'],
  )
})
