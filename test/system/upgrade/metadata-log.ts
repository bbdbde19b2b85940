import type { MetadataCommand } from '../../../src/services/metadata/machine/commands.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import { SUPPORTED_LEVELS } from '../../../src/base/feature-level.ts'
import { brokerInfo, commandAt, createTopic, formed } from '../../services/metadata/command-arbitrary.ts'

/** With an invented next level, to which the log can raise the cluster. */
export const NEXT_LEVELS = { ...SUPPORTED_LEVELS, max: SUPPORTED_LEVELS.max + 1 }
const store = 'f'.repeat(32)
const start = (requestId: string, spec: object) => ({
  kind: 'startOperation',
  requestId,
  startedAtMs: 1,
  spec,
})

const KEY = { id: 'KijqdREQEUr1', hash: 'h'.repeat(43), name: 'ops', createdAtMs: 6 }
const BY_KEY = { principal: `api-key:${KEY.id}`, keyId: KEY.id }
const WEBHOOK = { name: 'a', topicId: 't1', webhook: 'shop' }
const ISSUER = { version: 'v1', rules: [{ claim: 'sub', value: 'ada', grants: ['admin'] }], blocked: [] }

/** A log in which every kind of command changes the metadata. */
export const SAMPLE_LOG = [
  ...formed(4),
  ...['a', 'b', 'c'].map((name) => createTopic({ name })),
  {
    kind: 'alterTopic',
    name: 'a',
    requestId: 'r1',
    config: { closed: true },
    addPartitions: { after: 1, replicas: [[2, 3, 1]] },
  },
  { kind: 'openTerm', name: 'a', topicId: 't1', term: { id: 'a'.repeat(16), starts: [7, null] } },
  createTopic({ name: 'restored', config: { origin: 'a backup' } }),
  {
    kind: 'inheritTerms',
    name: 'restored',
    topicId: 'restored',
    inherited: [{ id: 'b'.repeat(16), starts: [] }],
    ends: [3],
  },
  { kind: 'deleteTopic', name: 'b', topicId: 't2' },
  start('r2', { kind: 'drain-broker', broker: 4 }),
  { kind: 'endOperation', operation: 'op1', state: 'done', atMs: 2 },
  { kind: 'activateBroker', broker: 4 },
  start('r3', { kind: 'move-replicas', topic: 'a', topicId: 't1', partition: 0, target: [4, 2, 3] }),
  { kind: 'switchReplicas', operation: 'op2', group: 1 },
  { kind: 'recordConfiguration', group: 1, number: 2, replicas: [4, 2, 3], atMs: 3 },
  start('r4', { kind: 'remove-broker', broker: 1, isForced: false }),
  { kind: 'changeReplicas', operation: 'op3', group: 3, configuration: 1, target: [4, 2, 3] },
  { kind: 'abandonChange', operation: 'op3', group: 3 },
  { kind: 'cancelOperation', operation: 'op3', atMs: 4 },
  { kind: 'replaceStore', broker: 2, store },
  start('r5', { kind: 'replace-store', broker: 2, store }),
  {
    kind: 'recoverUnsafely',
    requestId: 'r6',
    broker: 3,
    store,
    groups: [{ group: 4, configuration: 1_001 }],
    groupCount: 1,
    note: 'n',
    isLast: true,
    atMs: 5,
  },
  ...[1, 2, 3, 4].map((id) => ({
    kind: 'registerBroker',
    broker: brokerInfo(id, { levels: NEXT_LEVELS }),
  })),
  { kind: 'raiseLevel', level: NEXT_LEVELS.max },
  {
    kind: 'createApiKey',
    key: { ...KEY, grants: ['admin'], limits: { streams: 5 } },
    by: { principal: 'anonymous' },
  },
  { ...createTopic({ name: 'd' }), by: { ...BY_KEY, partitionsMax: 9 } },
  { kind: 'alterApiKey', id: KEY.id, change: { limits: { streams: null }, expiresAtMs: 9 }, by: BY_KEY },
  { kind: 'alterApiKey', id: 'anonymous', change: { grants: ['read:a'] }, by: BY_KEY },
  { kind: 'putIssuer', issuer: { ...ISSUER, kind: 'certificate', name: 'machines' }, by: BY_KEY },
  {
    kind: 'putIssuer',
    issuer: {
      ...ISSUER,
      kind: 'jwt',
      name: 'corp',
      issuer: 'https://id.example',
      audience: 'synod',
      algorithms: ['ES256'],
    },
    by: BY_KEY,
  },
  { kind: 'deleteIssuer', name: 'machines', ifVersion: 'v1', by: BY_KEY },
  { kind: 'renameCluster', name: 'prod-eu' },
  { kind: 'advertiseKafka', broker: 1, address: { host: 'synod-1', port: 9092 } },
  {
    kind: 'startErasure',
    requestId: 'erase',
    name: 'a',
    keyHashes: ['0123456789abcdef'.repeat(2)],
    partitions: [{ group: 1, beforeOffset: 7 }],
    startedAtMs: 9,
    by: BY_KEY,
  },
  { kind: 'reportProgress', operation: 'op6', stepsDone: 1, recordCount: 3, problem: 'It is waiting.' },
  {
    kind: 'putWebhook',
    ...WEBHOOK,
    secret: 'first',
    keepsSecret: true,
    atMs: 9,
    graceMs: 5,
    url: 'https://shop.example',
    headers: { 'X-Shop': 'eu' },
    owner: {
      id: 'jwt:i/a',
      group: 'issuer:i',
      subject: 'a',
      matched: [['role', 'ops']],
      names: ['a'],
      issuedAtMs: 3,
    },
  },
  { kind: 'rotateWebhookSecret', ...WEBHOOK, secret: 'second', atMs: 10, graceMs: 5 },
  { kind: 'transferWebhooks', from: 'issuer:i', owner: { id: 'key:a', group: 'key:a' } },
  { kind: 'deleteWebhook', ...WEBHOOK },
  {
    kind: 'restoreApiKeys',
    keys: [{ ...KEY, id: 'RestoredKey1', hash: 'r'.repeat(43), grants: [], limits: {} }],
  },
  createTopic({ name: '_synod.groups' }),
  { kind: 'resetPartition', group: 7 },
  {
    kind: 'revokeApiKey',
    id: KEY.id,
    by: { principal: 'jwt:corp/ada', issuer: { name: 'corp', version: 'v1' } },
  },
  { kind: 'skipLostIds', count: 100 },
  { kind: 'nameLeaders', leaders: [{ group: 1, broker: 2 }], atMs: 11 },
  createTopic({ name: 'gone', config: { archive: true } }),
  {
    kind: 'putTopicInventory',
    name: 'gone',
    topicId: 'gone',
    inventory: { name: 'synod', paths: ['topic/gone'] },
  },
  { kind: 'putAccessInventory', inventory: { name: 'synod', paths: ['issuer/corp'] } },
  { kind: 'deleteTopic', name: 'gone', topicId: 'gone' },
  { kind: 'setDeletionsPaused', arePaused: true },
  { kind: 'renewArchiveClaim', generation: 0, id: 'claim', hasRival: true },
  { kind: 'setDeletionsPaused', arePaused: false },
  { kind: 'forgetArchive', topicId: 'gone' },
  { kind: 'setRole', closedTopics: ['*'] },
  { kind: 'setRole', revision: 1, standby: { series: 'a', backup: 'b', copiedMs: 0, follower: 'west' } },
] as readonly MetadataCommand[]

/** A command with the rows that it changed: the key in hex, and the value or null for a deletion. */
export interface Step {
  readonly command: MetadataCommand
  readonly rows: readonly (readonly [string, unknown])[]
}

export function replaySteps(log: readonly MetadataCommand[], metadata = new Metadata(NEXT_LEVELS)): Step[] {
  return log.map((command, index) => {
    metadata.apply(commandAt(index + 1, command))
    const rows = metadata
      .takeRows()
      .map(
        ({ key, value }) =>
          [
            Buffer.from(key).toString('hex'),
            value === undefined ? null : (JSON.parse(Buffer.from(value).toString()) as unknown),
          ] as const,
      )
    return { command, rows }
  })
}
