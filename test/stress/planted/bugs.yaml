# One-line bugs that `npm test` must catch. `npm run stress -- planted [PART_OF_A_NAME]` checks that.
# Each replaces the text `from`, which `file` must contain once, by `to`. `caughtBy` is the path prefix of the tests that must then fail.
No write is synced:
  file: src/replication/storage/leveldb/level-key-value.ts
  from: 'sync: options.sync || this.#options.syncsAll === true'
  to: 'sync: false'
  caughtBy: api/service/synced-receipts
Kafka reveals the topics and producers of others:
  file: src/api/kafka/records/named-partitions.ts
  from: 'caller.authorize({ rule, topic: topic?.name ?? name })'
  to: ''
  caughtBy: api/kafka/sasl/sweep
A grant for one key writes any key:
  file: src/api/service/produce/key-producers.ts
  from: "authorize(caller.principal, 'produce-keys', { topic: topic.name, keys: patterns })"
  to: ''
  caughtBy: system/access/key-grants/
A JWT may have any audience:
  file: src/services/access/jwt/claims.ts
  from: 'named.includes(each)'
  to: 'true'
  caughtBy: api/kafka/sasl/login
The fast path ignores Transfer-Encoding:
  file: src/api/http/fast-path/simple-head.ts
  from: "'transfer-encoding',"
  to: ''
  caughtBy: api/http/produce/fast-path
The checksum of a row group is ignored:
  file: src/services/log/blocks/block.ts
  from: ' || crc32(bytes) !== group.checksum'
  to: ''
  caughtBy: services/log/archive/faults
Kept index rows outlive a truncation:
  file: src/replication/storage/read/kept-rows.ts
  from: 'stretch.cutLsn !== content.cutLsn'
  to: 'false'
  caughtBy: replication/storage/kept-rows
Kept index rows outlive a trim or a reset:
  file: src/replication/storage/read/kept-rows.ts
  from: 'stretch.firstSlot !== content.firstSlot'
  to: 'false'
  caughtBy: replication/storage/kept-rows
Kept index rows serve another replica:
  file: src/replication/storage/read/kept-rows.ts
  from: 'stretch.log !== log'
  to: 'false'
  caughtBy: replication/storage/kept-rows
Kept index rows make a reader skip over a trim:
  file: src/replication/storage/read/kept-rows.ts
  from: 'firstSlotOf(log) !== content.firstSlot'
  to: 'false'
  caughtBy: replication/storage/kept-rows
Kept index rows have no bound:
  file: src/replication/storage/read/kept-rows.ts
  from: 'stretches.size > STRETCHES_MAX'
  to: 'false'
  caughtBy: replication/storage/kept-rows
Kept index rows hide a repair:
  file: src/replication/storage/read/run-reader.ts
  from: 'return withRepairs(log, slices)'
  to: 'return isKept ? slices : withRepairs(log, slices)'
  caughtBy: replication/storage/kept-rows
A heavy topic stays gathered:
  file: src/services/metadata/placement/gather-plan.ts
  from: 'load > LOAD.heavy'
  to: 'false'
  caughtBy: services/metadata/gather-plan
A spread topic is gathered again at once:
  file: src/services/metadata/placement/gather-plan.ts
  from: 'period - since < GATHER_PERIODS.stay'
  to: 'false'
  caughtBy: services/metadata/gather-plan
One broker gets all gathered topics:
  file: src/services/metadata/placement/gather-plan.ts
  from: 'weightAt(each) < weightAt(best)'
  to: 'false'
  caughtBy: services/metadata/gather-plan
Any number of topics are gathered at once:
  file: src/services/metadata/placement/gather-plan.ts
  from: 'gathersLeft -= partitionCount'
  to: ''
  caughtBy: services/metadata/gather-plan
Aborted records are shown:
  file: src/services/log/replica/committed-records.ts
  from: 'return !skipsAborted ||'
  to: 'return true ||'
  caughtBy: services/log/transactions
Phase 1 prefers the longest log:
  file: src/consensus/paxos/rules.ts
  from: 'order > 0 || (order === 0 && a.lastSlot > b.lastSlot)'
  to: 'a.lastSlot > b.lastSlot'
  caughtBy: consensus/paxos/rules.test
A journal batch is acknowledged without a sync:
  file: src/replication/storage/journal/journal-writer.ts
  from: '{ sync: true }'
  to: '{ sync: false }'
  caughtBy: replication/storage/journal/
Appends share the batch of a deletion:
  file: src/replication/storage/journal/journal-writer.ts
  from: 'if (item.isIsolated) break'
  to: ''
  caughtBy: replication/storage/journal/
Deletions share a table with new records:
  file: src/replication/storage/journal/journal-writer.ts
  from: 'this.#journal.isolatedBatch(operations, this.#options.tuning.flushMsMax)'
  to: 'this.#journal.batch(operations, { sync: true })'
  caughtBy: replication/storage/gc/purger
A deletion is not repeated after a late flush:
  file: src/replication/storage/leveldb/level-key-value.ts
  from: 'else await this.batch(operations, { sync: true })'
  to: ''
  caughtBy: replication/storage/gc/purger
The collector raises the floor only once:
  file: src/replication/storage/gc/collector.ts
  from: 'if (toLsn > this.#floor.lsn)'
  to: 'if (this.#floor.lsn === 0)'
  caughtBy: replication/storage/
The collector takes a failed compaction for done:
  file: src/replication/storage/gc/reclaimer.ts
  from: 'syncCount + 2'
  to: 'syncCount'
  caughtBy: replication/storage/gc/collector
The collector leaves garbage on a disk that is filling up:
  file: src/replication/storage/journaled-store.ts
  from: 'this.#collector?.noticeSpace(space)'
  to: ''
  caughtBy: replication/storage/gc/collector
Replacing a file syncs the file instead of its folder, so a power cut can undo the rename:
  file: src/base/files.ts
  from: ': syncFolder(dirname(path)))'
  to: ': syncFolder(path))'
  caughtBy: base/files
A torn write downgrades the earlier doubt of a damaged store, which then votes after 5 s:
  file: src/replication/storage/notes.ts
  from: " || (await readDoubt(notes)) === 'damaged') return"
  to: ') return'
  caughtBy: replication/routing/vote-survey
Replay overlooks a hole of exactly one journal record:
  file: src/replication/storage/recovery/replay.ts
  from: 'if (lsn > missing) {'
  to: 'if (lsn > missing + 1) {'
  caughtBy: replication/storage/recovery/recovery
A trim frees the journal record that ends with the first slot that is kept:
  file: src/replication/storage/gc/trimmer.ts
  from: 'run.last >= firstSlot'
  to: 'run.last > firstSlot'
  caughtBy: replication/storage/gc/purger
Giving up lost stores is confirmed before it is durable:
  file: src/replication/hosting/vote-eligibility.ts
  from: 'return this.#save()'
  to: 'return Promise.resolve(void this.#save())'
  caughtBy: replication/hosting/stored-sightings
A new epoch lowers the highest stored sequence of a producer with gaps, so redone work is stored twice:
  file: src/services/log/records/producers.ts
  from: 'storedSeq: Math.max(lastSeq, state?.storedSeq ?? 0)'
  to: 'storedSeq: lastSeq'
  caughtBy: services/log/records/producer-gaps
A retry that brings as many but other records to a partition counts as a duplicate, and they are lost:
  file: src/services/log/records/idempotency-keys.ts
  from: 'state.checksum !== claim.checksum || state.recordCount'
  to: 'state.checksum !== claim.checksum && state.recordCount'
  caughtBy: services/log/records/idempotency-keys
Answers to earlier read probes count for later ones, so a deposed leader of five confirms a stale read:
  file: src/consensus/paxos/log/reads.ts
  from: 'reads.acknowledged.clear()'
  to: ''
  caughtBy: consensus/paxos/log/reads
A promise is sent one write too early, before it is durable:
  file: src/consensus/paxos/log/acceptor.ts
  from: "sendAfter('promise', core.lastPersist)"
  to: "sendAfter('promise', Math.max(0, core.lastPersist - 1))"
  caughtBy: consensus/paxos/rules.test
A candidate adopts the last promised log that beats its own, instead of the best one:
  file: src/consensus/paxos/election/campaign.ts
  from: 'core.rules.holdsMore(promise, best)'
  to: 'core.rules.holdsMore(promise, candidacy)'
  caughtBy: consensus/paxos/election/campaign
A change of voters measures the new voters against the old majority:
  file: src/consensus/paxos/membership/reconfigure.ts
  from: 'ready.length >= core.rules.quorum(voters.length)'
  to: 'ready.length >= core.majority'
  caughtBy: consensus/paxos/reconfigure-after
A replica in doubt takes the answer of a replacement store for that of the voter:
  file: src/consensus/paxos/repair/doubt.ts
  from: 'answer?.store !== store ||'
  to: 'answer === undefined ||'
  caughtBy: replication/routing/vote-survey
A write whose slot a checkpoint has replaced is reported as certainly not stored:
  file: src/replication/replica/proposals.ts
  from: "outcomeUnknown('The replica fell too far behind to learn what became of the write.')"
  to: "REFUSALS['not-leader']()"
  caughtBy: replication/replica/proposals
A linearizable read becomes a local one at a broker that has acknowledged a write to the partition:
  file: src/services/log/own-writes.ts
  from: "consistency: asked?.consistency ?? 'local',"
  to: "consistency: 'local',"
  caughtBy: services/log/own-writes
An expired client certificate keeps working on an open connection:
  file: src/services/access/authenticator.ts
  from: "if (kind === 'certificate' && expiresAtMs <= wallMs())"
  to: "if (kind === 'jwt' && expiresAtMs <= wallMs())"
  caughtBy: system/access/issuers/certificates
A login made from a narrow token creates tokens with all grants of the API key:
  file: src/services/access/derived-claims.ts
  from: 'grants: grants ?? identity.grants,'
  to: 'grants,'
  caughtBy: system/access/browsers
Open connections and logins of a JWT survive the withdrawal of its signing key:
  file: src/services/access/jwt/verifier.ts
  from: ' || keys.isWithdrawn(proof.key, proof.publishedAtMs)'
  to: ''
  caughtBy: services/access/issuers/verifier
A ticket made for a program is accepted from any web page:
  file: src/api/http/server/browser-credentials.ts
  from: ': headers.origin === origin'
  to: ': origin === undefined || headers.origin === origin'
  caughtBy: system/access/browsers
A right that was checked for one consumer group also passes for the next group on that connection:
  file: src/api/service/caller.ts
  from: ' && granted.group === need.group'
  to: ''
  caughtBy: api/kafka/sasl/groups
Open streams of a token survive the removal of the cluster secret that signed it:
  file: src/api/service/resources/long-requests.ts
  from: ' && !hasNewSecrets) continue'
  to: ') continue'
  caughtBy: system/access/connections
Kafka's OffsetFetch for all topics shows offsets of topics that the caller may not see:
  file: src/api/service/groups/kafka-offsets.ts
  from: 'return { topics: visible }'
  to: 'return { topics: result.topics }'
  caughtBy: api/kafka/sasl/sweep
A grant for record keys gives both read and produce on those keys:
  file: src/services/access/grants.ts
  from: 'grant.startsWith(right) && matches(grant.slice(right.length + 1, slash), topic)'
  to: "matches(grant.slice(grant.indexOf(':') + 1, slash), topic)"
  caughtBy: services/access/key-grants
InitProducerId succeeds before the markers of the predecessor's transaction are applied:
  file: src/services/transactions/coordinator.ts
  from: "return command.kind === 'init' && !isMarked ? 'busy' : verdict"
  to: 'return verdict'
  caughtBy: services/transactions/coordinator
A coordinator with lagging metadata takes a new partition for deleted, and drops its commit marker:
  file: src/services/transactions/marker-sender.ts
  from: 'await this.#catchUp()'
  to: 'void this.#catchUp().catch(() => {})'
  caughtBy: services/transactions/coordinator
A trim into the middle of an aborted transaction makes its remaining records visible:
  file: src/services/log/records/partition-transactions.ts
  from: 'const goneCount = firstIndex(spans.length, (at) => spans[at]!.end > offset)'
  to: 'const goneCount = firstIndex(spans.length, (at) => spans[at]!.first >= offset)'
  caughtBy: services/log/transactions
Different callers share the idempotency keys of transactions over HTTP:
  file: src/api/service/transact.ts
  from: '[...idempotencyScope(caller.principal), idempotency.key]'
  to: '[idempotency.key]'
  caughtBy: api/http/groups/transactions
A member can acknowledge the same input in two committed transactions:
  file: src/services/groups/machine/staging.ts
  from: ' && first >= partition.next'
  to: ''
  caughtBy: services/groups/machine/staging
OffsetFetch for all topics ignores requireStable, and returns an offset that an open transaction replaces:
  file: src/api/kafka/groups/offset-fetch.ts
  from: '? allOffsets(call, groupId, requireStable)'
  to: '? allOffsets(call, groupId)'
  caughtBy: api/kafka/transactions/protocols
A repeated commit of a transaction without a key is reported as aborted, although it has committed:
  file: src/services/transactions/transaction-router.ts
  from: "(verdict === 'unknown-producer' || verdict === 'stale')"
  to: "verdict === 'stale'"
  caughtBy: services/transactions/coordinator
The first reader at a follower misses the last commit:
  file: src/replication/replica/readership.ts
  from: 'return this.catchUp?.done'
  to: 'return undefined'
  caughtBy: replication/replica/unread-followers
A waiting reader does not count as a reader:
  file: src/replication/replica/readership.ts
  from: 'this.#listener.hasWaitingReaders?.() === true'
  to: 'false'
  caughtBy: replication/replica/unread-followers
The news of metadata is held back:
  file: src/replication/replica/outbox.ts
  from: ' && !this.#isUrgent'
  to: ''
  caughtBy: replication/replica/unread-followers
