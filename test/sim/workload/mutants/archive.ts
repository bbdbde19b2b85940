import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { hasCode } from '../../../../src/base/errors.ts'
import { ArchiveReader } from '../../../../src/services/log/archive/reader.ts'
import { StoreRoute } from '../../../../src/services/log/archive/store-access.ts'
import { ArchiveTarget } from '../../../../src/services/log/archive/target.ts'
import { ARCHIVE_PAGE, Uploads, type BlockRequest } from '../../../../src/services/log/archive/uploads.ts'
import { PARQUET_MAGIC } from '../../../../src/services/log/blocks/block.ts'
import { ArchivedBlocks } from '../../../../src/services/log/records/archived-blocks.ts'
import { CommittedRecords } from '../../../../src/services/log/replica/committed-records.ts'
import { Partition } from '../../../../src/services/log/replica/partition.ts'
import { MetadataGroup } from '../../../../src/services/metadata/machine/metadata-group.ts'
import type { Feature, Plan } from '../../../workload/plan.ts'
import { replaced, replacingGetter, together, wrapping } from '../../harness/mutant.ts'
import type { StoreFaults } from '../archive-store.ts'
import type { CloneAct } from '../clone.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

const NO_FAULTS = {
  meanMs: 1,
  slowRate: 0,
  failRate: 0,
  lateRate: 0,
  flipRate: 0,
  slowCodecRate: 0,
  outageEveryMs: Infinity,
}

function archived(
  store: Partial<StoreFaults>,
  features: Feature[] = [],
  { swarm }: Pick<WorkloadMutant, 'swarm'> = CALM,
  plan: Partial<Plan> = {},
) {
  return {
    swarm: swarm!,
    plan: { ...CALM.plan, features: ['archive' as const, ...features], partitions: 1, pauseMs: 300, ...plan },
    aimed: { ...CALM.aimed, store: { ...NO_FAULTS, ...store }, hasTinyBlocks: false },
  }
}

function cloned(clone: CloneAct, store: Partial<StoreFaults> = {}, features: Feature[] = []) {
  const { aimed, ...rest } = archived(store, features)
  // Tiny files are not replaced by longer ones, so both sides keep listing the same files.
  return { ...rest, aimed: { ...aimed, clone, hasTinyBlocks: true } }
}

/** A controller takes no notice of the claims that its metadata lacks, if the name of its own claim begins like this. */
function ignoringRivals(prefix: string) {
  return wrapping(
    MetadataGroup,
    'submit',
    (submit) =>
      (command, ...rest) =>
        submit(
          command.kind === 'renewArchiveClaim' && command.id.startsWith(prefix)
            ? { ...command, hasRival: false }
            : command,
          ...rest,
        ),
  )
}

/** Changes what the leader uploads. It works only with one broker, where a group has one replica. */
function uploading(change: (request: BlockRequest, partition: Partition) => Partial<BlockRequest>) {
  const partitions = new Map<string, Partition>()
  return together(
    wrapping(Partition, 'append', (append, partition) => (...given) => {
      partitions.set(`partition:${partition.group}`, partition)
      return append(...given)
    }),
    wrapping(
      Uploads,
      'upload',
      (upload, { holder }) =>
        (request) =>
          upload({ ...request, ...change(request, partitions.get(holder.caller)!) }),
    ),
  )
}

/** The grace period would hide most deletions that come too early. */
const WITHOUT_GRACE = together(
  wrapping(ArchiveTarget, 'endOf', () => () => 0),
  wrapping(ArchiveTarget, 'hasEnoughClaims', () => () => true),
)

export const ARCHIVE_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'releases-after-plan',
    about: 'Records count as archived as soon as their file is planned.',
    symptom: /has released \d+, but archived only/,
    ...archived({ slowRate: 0.2 }),
    install: wrapping(
      ArchivedBlocks,
      'archivedBelow',
      (below, blocks) => (logStart) => Math.max(below(logStart), blocks.planned?.next ?? 0),
    ),
  },
  {
    name: 'stores-before-upload',
    about: 'The leader commits that a file is stored while its upload is under way.',
    symptom: /the listed file \S+ does not exist/,
    ...archived({ meanMs: 30 }),
    install: wrapping(
      StoreRoute,
      'use',
      (use) => (requests) =>
        use((store) =>
          requests({
            ...store,
            put: async (name, ...rest) => {
              const putting = store.put(name, ...rest)
              return name.endsWith('.parquet') ? void putting.catch(() => {}) : putting
            },
          }),
        ),
    ),
  },
  {
    name: 'stores-abandoned-plan',
    about: 'A plan that is given up enters the list.',
    symptom: /the listed file \S+ does not exist/,
    ...archived({ lateRate: 0.3 }),
    install: wrapping(
      ArchivedBlocks,
      'apply',
      (apply) => (step, at) => apply(step.kind === 'endPlan' ? { ...step, isStored: true } : step, at),
    ),
  },
  {
    name: 'deletes-planned-file',
    about:
      'The leader deletes the file of an open plan along with the replaced ones, without a grace period.',
    symptom: /the listed file \S+ does not exist/,
    ...archived({ meanMs: 100 }),
    install: together(
      wrapping(
        ArchivedBlocks,
        'garbage',
        (_, blocks) => () => [...blocks.files()].filter(({ state }) => state !== 'stored'),
      ),
      replacingGetter(ArchivedBlocks, 'garbageCount', ({ fileCount, list }) => fileCount - list.length),
      WITHOUT_GRACE,
    ),
  },
  {
    name: 'archives-from-checkpoint',
    about: 'A leader begins a block at its newest checkpoint, and the state machine accepts the hole.',
    symptom: /has a block from \d+, where/,
    ...archived({}),
    install: together(
      uploading(({ from, until }, { replica }) => ({
        from: Math.max(from, replica.paxos.checkpoints.findLast(({ offset }) => offset < until)?.offset ?? 0),
      })),
      wrapping(
        ArchivedBlocks,
        'apply',
        (apply) => (step, at) => apply(step, step.kind === 'plan' ? { ...at, logStart: step.from } : at),
      ),
    ),
  },
  {
    name: 'archives-open-transaction',
    about: 'A block goes beyond the stable offset, and the state machine accepts it.',
    symptom: /has archived \d+, but only \d+ is stable/,
    ...archived({}, ['kafka-transactions'], CALM, { stallRate: 0.2, transactionMs: 2_000 }),
    install: together(
      uploading((_, { logEnd }) => ({ until: logEnd })),
      wrapping(
        CommittedRecords,
        'findShown',
        (find) => (from, limits) =>
          find(
            from,
            limits === ARCHIVE_PAGE ? { ...limits, isUncommitted: true, skipsAborted: true } : limits,
          ),
      ),
      wrapping(
        ArchivedBlocks,
        'apply',
        (apply) => (step, at) => apply(step, { ...at, stableOffset: Infinity }),
      ),
    ),
  },
  {
    // The pages of a row group also have gzip's checksum.
    name: 'skips-footer-hash',
    firstSeed: 32,
    about: 'A reader parses a footer without comparing it with the hash in the list.',
    ...archived({ flipRate: 0.9 }),
    install() {
      const restore = replaced(
        crypto,
        'hash',
        (hash) =>
          ((algorithm: string, data: unknown, ...rest: []) =>
            hash(
              algorithm,
              data instanceof Uint8Array && PARQUET_MAGIC.equals(data.subarray(-4)) ? '' : (data as string),
              ...rest,
            )) as typeof hash,
      )
      syncBuiltinESMExports()
      return () => (restore(), syncBuiltinESMExports())
    },
  },
  {
    name: 'reset-starts-at-checkpoint',
    firstSeed: 55,
    about:
      'A replica that was reset takes the start of its Paxos log for the first offset, although older records are in the archive.',
    symptom: /a reader has skipped/,
    ...archived({}, [], { swarm: { ...CALM.swarm, brokerCount: 3, crashEveryMs: 1_500, downMeanMs: 2_000 } }),
    install: replacingGetter(Partition, 'logStart', ({ replica, localStart }, logStart) => {
      const { offset } = replica.paxos.logStart
      return offset > localStart ? offset : logStart
    }),
  },
  {
    name: 'damaged-file-is-gap',
    about: 'A reader skips the records of a file that is missing or corrupt.',
    symptom: /a reader has skipped|has no output|is missing/,
    ...archived({ flipRate: 0.3 }),
    install: wrapping(ArchiveReader, 'read', (read) => async (block, ...rest) => {
      const found = await read(block, ...rest).catch((error: unknown) => {
        if (!hasCode(error, 'archive-damaged')) throw error
      })
      return found ?? { batches: [], nextOffset: block.next }
    }),
  },
  {
    name: 'accepts-stale-plan',
    firstSeed: 21,
    about: 'A leader that was deposed meanwhile stores a block that it has read before an erasure.',
    symptom: /after its erasure/,
    ...archived(
      { slowCodecRate: 0.3 },
      ['erasure'],
      { swarm: { ...CALM.swarm, brokerCount: 3 } },
      { pauseMs: 4_000, keyCount: 1, durationMs: 8_000 },
    ),
    install: wrapping(
      ArchivedBlocks,
      'apply',
      (apply) => (step, at) => apply(step.kind === 'plan' ? { ...step, basis: at.slot } : step, at),
    ),
  },
  {
    name: 'deletes-abandoned-early',
    about: 'The log forgets an abandoned file without waiting for a late upload.',
    symptom: /is in no list/,
    ...archived({ lateRate: 0.4 }),
    install: wrapping(
      ArchivedBlocks,
      'garbage',
      (garbage) => () => garbage().map((file) => ({ ...file, state: 'dropped' })),
    ),
  },
  {
    name: 'forgets-deleted-topic-early',
    about:
      'No broker waits for late uploads, so the metadata forgets a deleted topic whose file is yet to appear.',
    symptom: /outlives its topic/,
    ...archived({ lateRate: 0.5 }, ['recreation']),
    install: together(
      replacingGetter(ArchiveTarget, 'lateUploadMs', () => 0),
      WITHOUT_GRACE,
    ),
  },
  {
    name: 'clone-ignores-claims',
    about:
      'A clone takes no notice of the claims of its original, and empties the folder of a topic that it has deleted.',
    symptom: /the listed file \S+ does not exist/,
    ...cloned('deletes'),
    install: ignoringRivals('clone-'),
  },
  {
    name: 'original-ignores-claims',
    firstSeed: 7,
    about: 'A cluster takes no notice of the claims of its clone, and deletes the files that it has trimmed.',
    symptom: /the clone has lost its file/,
    ...cloned('idles', {}, ['trims']),
    install: ignoringRivals('id-'),
  },
  {
    name: 'grace-ends-by-time',
    firstSeed: 11,
    about: 'A deletion waits for its time, but not until the controller has looked for rivals.',
    symptom: /the listed file \S+ does not exist|the clone has lost its file/,
    ...cloned('trims', { slowRate: 0.1 }, ['trims']),
    install: wrapping(ArchiveTarget, 'hasEnoughClaims', () => () => true),
  },
]
