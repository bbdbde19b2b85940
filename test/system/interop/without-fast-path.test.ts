// The tests of produce requests once more, through Node's HTTP server alone.
process.env['SYNOD_FAST_PATH'] = 'false'
// Otherwise the long tier would leave out the quick tests of these files.
delete process.env['TEST_TIER']

await import('../../api/http/produce/produce-record.test.ts')
await import('../../api/http/produce/produce-batch.test.ts')
await import('../../api/http/produce/producer-gaps.test.ts')
await import('../../api/http/server/redirect.test.ts')
