openapi: 3.1.0
info:
  title: Synod
  version: 0.1.0
  description: "A replicated, durable message log. Produce with POST, read with GET, or subscribe over WebSocket. Any broker accepts any request. Errors are `application/problem+json` documents: `code` identifies the error, `hint` says what to try next, and /problems/{code} explains it. Every broker serves this reference at /docs/api. In request bodies, an optional field that is null counts as omitted, unless its description gives null a meaning. Every response has the headers `Request-Id`, which identifies the request in the broker’s log, and `Synod-Broker`, the id of the responding broker."
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  contact:
    name: Synod
servers:
  - url: /
    description: The broker that serves this document
security:
  - bearer: []
  - {}
tags:
  - name: tools
    description: For the synod command and the console. These operations may change in any release
  - name: management
    description: Probes, metrics and the documents of the API
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: An API key or a token. A cluster without API keys that only its own machine can reach needs neither.
  responses:
    Problem:
      description: |-
        An error. Any request can fail with the codes in this response’s `x-problems`, and each operation lists its other codes in its own. The code determines the status, except that `partial-append` has that of its worst result, and that `produceLines` has 503 for every error that may pass:

        - 400: `malformed-request`, `malformed-json`, `unknown-field`, `invalid-field`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`, `invalid-copy`, `invalid-delivery`
        - 401: `unauthenticated`, `token-expired`
        - 403: `forbidden`, `origin-not-allowed`, `producer-fenced`
        - 404: `topic-not-found`, `partition-not-found`, `not-found`, `record-removed`, `key-not-found`, `group-not-found`, `schedule-not-found`, `record-not-in-group`
        - 405: `method-not-allowed`
        - 406: `not-acceptable`
        - 408: `request-timeout`
        - 409: `archive-not-ready`, `archive-in-use`, `archive-damaged`, `topic-config-differs`, `sequence-gap`, `topic-closed`, `topic-read-only`, `topic-not-restoring`, `not-a-replica`, `reassignment-in-progress`, `would-lose-quorum`, `operation-ended`, `upgrade-unfinished`, `key-index-required`, `key-misplaced`, `group-config-differs`, `member-fenced`, `too-many-groups`, `too-many-members`, `too-many-partitions`, `transaction-ended`, `transactions-disabled`, `delivery-lost`, `record-unchanged`
        - 422: `search-too-long`, `key-required`, `schema-mismatch`, `invalid-config`, `idempotency-key-reused`, `not-enough-brokers`
        - 410: `offset-trimmed`, `topic-deleted`, `history-lost`
        - 412: `offset-mismatch`, `key-changed`, `already-exists`, `etag-mismatch`
        - 413: `record-too-large`, `batch-too-large`
        - 415: `unsupported-media-type`
        - 416: `offset-out-of-range`
        - 426: `upgrade-required`
        - 429: `rate-limited`, `too-many-transactions`, `too-many-schedules`
        - 503: `archive-unavailable`, `topic-restoring`, `key-index-behind`, `no-leader`, `no-quorum`, `not-enough-in-sync`, `overloaded`, `issuer-unavailable`, `draining`, `replica-damaged`, `partition-stopped`, `partial-append`, `transaction-busy`, `clocks-disagree`
        - 431: `headers-too-large`
        - 500: `internal`
        - 504: `outcome-unknown`, `replica-behind`
        - 507: `topic-full`, `disk-full`
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
      x-problems:
        - malformed-request
        - unknown-parameter
        - invalid-parameter
        - origin-not-allowed
        - unauthenticated
        - token-expired
        - forbidden
        - rate-limited
        - request-timeout
        - headers-too-large
        - overloaded
        - issuer-unavailable
        - draining
        - internal
  schemas:
    Problem:
      type: object
      properties:
        type:
          type: string
          description: The URL of the page that explains the code.
          example: /problems/topic-not-found
        title:
          type: string
          description: What the code means.
        status:
          type: integer
          minimum: 400
          maximum: 599
          description: The HTTP status.
        detail:
          type: string
          description: What went wrong in this request, including the offending value.
        instance:
          type: string
          description: The path of the request.
        code:
          $ref: "#/components/schemas/ErrorCode"
        retryable:
          type: boolean
          description: Whether retrying the same request is safe and may succeed.
        sideEffects:
          type: string
          enum:
            - none
            - possible
          description: Whether something may have been stored or changed.
        hint:
          type: string
          description: What to try next.
        requestId:
          type: string
          description: The value of the Request-Id header.
        retryAfterMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How long to wait before retrying.
          format: int64
        errors:
          type: array
          items:
            type: object
            properties:
              pointer:
                type: string
              code:
                type: string
              detail:
                type: string
              index:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: "For `schema-mismatch`: the record of the request, in whose value the pointer is."
                format: int64
            required:
              - pointer
              - code
              - detail
          description: All errors in the request body, each with a JSON pointer.
      required:
        - type
        - title
        - status
        - detail
        - instance
        - code
        - retryable
        - sideEffects
        - hint
        - requestId
      additionalProperties: {}
      description: An error (RFC 9457). Some codes add fields, such as `highWatermark`.
    ErrorCode:
      type: string
      enum:
        - malformed-request
        - malformed-json
        - unknown-field
        - invalid-field
        - unknown-parameter
        - invalid-parameter
        - invalid-offset
        - invalid-cursor
        - invalid-copy
        - unauthenticated
        - token-expired
        - forbidden
        - origin-not-allowed
        - archive-not-ready
        - archive-in-use
        - archive-unavailable
        - archive-damaged
        - producer-fenced
        - topic-not-found
        - partition-not-found
        - not-found
        - record-removed
        - search-too-long
        - offset-trimmed
        - topic-deleted
        - history-lost
        - method-not-allowed
        - not-acceptable
        - request-timeout
        - unsupported-media-type
        - upgrade-required
        - headers-too-large
        - topic-config-differs
        - sequence-gap
        - key-required
        - topic-closed
        - topic-read-only
        - topic-restoring
        - topic-not-restoring
        - not-a-replica
        - reassignment-in-progress
        - would-lose-quorum
        - operation-ended
        - upgrade-unfinished
        - offset-mismatch
        - key-changed
        - key-not-found
        - key-index-required
        - key-misplaced
        - key-index-behind
        - already-exists
        - etag-mismatch
        - offset-out-of-range
        - record-too-large
        - schema-mismatch
        - batch-too-large
        - invalid-config
        - idempotency-key-reused
        - not-enough-brokers
        - topic-full
        - disk-full
        - no-leader
        - no-quorum
        - not-enough-in-sync
        - overloaded
        - issuer-unavailable
        - rate-limited
        - draining
        - internal
        - outcome-unknown
        - replica-behind
        - replica-damaged
        - partition-stopped
        - partial-append
        - group-not-found
        - group-config-differs
        - member-fenced
        - too-many-groups
        - too-many-members
        - too-many-partitions
        - transaction-ended
        - transactions-disabled
        - transaction-busy
        - too-many-transactions
        - schedule-not-found
        - too-many-schedules
        - clocks-disagree
        - delivery-lost
        - record-not-in-group
        - record-unchanged
        - invalid-delivery
      description: The machine-readable error code.
    Topic:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        id:
          type: string
          description: The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.
        terms:
          type: array
          items:
            $ref: "#/components/schemas/Term"
          minItems: 1
          maxItems: 16
          description: Oldest first. Each recovery and restore opens a term, in which the offsets of lost records get new ones.
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/Partition"
        config:
          $ref: "#/components/schemas/TopicConfig"
        createdAt:
          type: string
          format: date-time
          description: When the topic was created.
          example: 2026-01-31T12:00:00.000Z
        commonLeader:
          type: string
          description: Present while the load of the topic is so light that this broker should lead all its partitions.
        isClosedForSwitch:
          type: boolean
          description: Present if the topic accepts no records because another cluster is taking over.
      required:
        - name
        - id
        - terms
        - partitions
        - config
        - createdAt
    Term:
      type: object
      properties:
        id:
          type: string
          pattern: ^[0-9a-f]{16}$
          example: 5f3a9c01d2e47b68
        starts:
          type: array
          items:
            type:
              - integer
              - "null"
            minimum: 0
            maximum: 281474976710656
            description: An offset.
            format: int64
          maxItems: 1000
          description: By partition, the first offset of the term. Null if the partition stays in its earlier term. A partition that is not listed begins at 0.
      required:
        - id
        - starts
      additionalProperties: false
    Partition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        leader:
          type: string
          description: Omitted until the replicas elect a leader.
          example: "1"
        replicas:
          type: array
          items:
            type: string
          description: The brokers that hold the partition.
        inSync:
          type: array
          items:
            type: string
          description: The replicas that lag by at most `maxLagMs`. Omitted if unknown.
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first retained offset.
          format: int64
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is not yet readable.
          format: int64
        sizeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes on the leader’s disk.
          format: int64
        hasGaps:
          type: boolean
          description: True if compaction, an erasure or a transaction may have left offsets without a record. Otherwise omitted.
        problem:
          type: string
          description: What the retention, the compaction or an erasure of the partition waits for. Omitted if nothing waits.
        heldBack:
          $ref: "#/components/schemas/HeldBack"
        archive:
          $ref: "#/components/schemas/PartitionArchive"
      required:
        - partition
        - replicas
    HeldBack:
      type: object
      properties:
        transaction:
          type: string
          description: The name of the oldest one, as in `GET /v1/transactions`.
        since:
          type: string
          format: date-time
          description: When its first record was appended.
          example: 2026-01-31T12:00:00.000Z
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offsets from `highWatermark` to the end of the log.
          format: int64
      required:
        - transaction
        - since
        - count
      description: Present while open transactions keep records from readers.
    PartitionArchive:
      type: object
      properties:
        archivedBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size of the partition’s files in the archive.
          format: int64
        fileCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of those files.
          format: int64
        archivedBelow:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: All records below this offset are archived.
          format: int64
        localFrom:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The records below this offset are only in the archive.
          format: int64
        backlogBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: An estimate of the part of `sizeBytes` that is not archived yet.
          format: int64
        backlogMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The age of the oldest record that is not archived, or 0. Omitted if unknown.
          format: int64
        overdueMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How long ago that record should have been archived, or 0. Omitted if unknown.
          format: int64
        problem:
          type: string
          description: Why reads, uploads or deletions are failing. Omitted once they work again.
        isDamaged:
          type: boolean
          description: True if the leader has met a missing or corrupt file.
      required:
        - archivedBytes
        - fileCount
        - archivedBelow
        - localFrom
        - backlogBytes
        - isDamaged
      description: Present if the topic has an archive, and the partition’s leader has responded.
    TopicConfig:
      type: object
      properties:
        retentionMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The age at which records are trimmed. null: no limit."
          format: int64
        retentionFrom:
          type: string
          enum:
            - append
            - timestamp
          description: Whether retentionMs counts from a record’s append, or from the timestamp that its producer gave it.
        retentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition at which its oldest records are trimmed. null: no limit."
          format: int64
        archive:
          type: boolean
          description: Moves old records to the archive, as Parquet files. retentionMs and retentionBytes then cover the whole history.
        localRetentionMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The age at which archived records leave the brokers’ disks. null: one day, or retentionMs if that is shorter."
          format: int64
        localRetentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition on a broker’s disk at which its oldest archived records leave it. null: retentionBytes."
          format: int64
        archiveWithinMs:
          type: integer
          minimum: 1000
          maximum: 86400000
          description: The longest time that a record waits to be archived.
          format: int64
        cleanup:
          type: string
          enum:
            - delete
            - none
            - compact
            - compact-delete
          description: "`delete` applies retention. `compact` keeps the latest record of each key, and `compact-delete` does both. With `none`, only an explicit trim removes records."
        compactAfterMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Compaction keeps all records that are younger than this.
          format: int64
        compactWithinMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The longest time that a record waits for compaction, after compactAfterMs. null: only when the partition has doubled."
          format: int64
        tombstoneMs:
          type: integer
          minimum: 1000
          maximum: 9007199254740991
          description: How long compaction keeps a tombstone at least, so that readers learn of it.
          format: int64
        onFull:
          type: string
          enum:
            - trim
            - reject
          description: Whether a partition that has reached retentionBytes trims its oldest records, or rejects new ones with `topic-full`.
        maxRecordBytes:
          type: integer
          minimum: 1
          maximum: 10485760
          description: "The largest record: key, value and headers together. Only Kafka’s port takes more than 1 MiB. Unless you lower it, a compressed Kafka batch may hold records of up to 10 MiB."
          format: int64
        schema:
          type:
            - object
            - "null"
          additionalProperties: {}
          description: "A JSON Schema that the value of each new record must match. null: any value."
        compression:
          type: string
          enum:
            - producer
            - gzip
            - none
          description: "`producer` stores the batches of Kafka’s producers as they were compressed. `gzip` also compresses other batches from 4 KiB on, and `none` decompresses all. A topic with a key index stores new records uncompressed."
        maxLagMs:
          type: integer
          minimum: 100
          maximum: 3600000
          description: "MaxLag: the longest delay at which a replica still counts as in sync."
          format: int64
        maxLagSlots:
          type: integer
          minimum: 1
          maximum: 1000000
          description: The most log entries that an in-sync replica may lack.
          format: int64
        minInSync:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 7
          description: "How many replicas must be in sync to accept a record. null: a majority of the replicas."
          format: int64
        leaderDomains:
          type:
            - string
            - "null"
          pattern: ^[^\s,]{1,255}(,[^\s,]{1,255}){0,6}$
          description: "The failure domains in which the leaders should be, best first, with commas in between. null: any."
        dedupWindowMs:
          type: integer
          minimum: 1000
          maximum: 604800000
          description: How long an idempotency key is remembered. Cannot be changed once the topic exists.
          format: int64
        dedupWindowCount:
          type: integer
          minimum: 1
          maximum: 500000
          description: How many idempotency keys a partition remembers. Cannot be changed once the topic exists.
          format: int64
        partitioner:
          type: string
          enum:
            - crc32
            - murmur2
          description: The hash that maps a key to a partition. `crc32` matches librdkafka, and `murmur2` matches Kafka’s Java client. Cannot be changed once the topic exists.
        priorities:
          type:
            - integer
            - "null"
          minimum: 2
          maximum: 10
          description: "The number of priorities, each of which is one partition. Queues start the records of priority 0 first. null: none. Cannot be changed once the topic exists."
          format: int64
        keyIndex:
          type: boolean
          description: Indexes the keys, for their latest values and for conditional writes. The number of partitions is then fixed. A compacted topic has the index too, unless keyPlacement is `free`.
        keyPlacement:
          type: string
          enum:
            - checked
            - free
          description: With `free`, a compacted topic accepts any key in any partition, and so has no key index.
        kafkaSettings:
          type:
            - string
            - "null"
          pattern: ^[ -~]{1,4096}$
          description: "What Kafka clients have set, as `name=value` with spaces in between. null: none."
        transactions:
          type: boolean
          description: Whether transactions may write to the topic. An open one delays all readers of its partitions.
        origin:
          type:
            - string
            - "null"
          pattern: ^[ -~]{1,200}$
          description: "What the topic is being restored from. Until it is cleared, the topic takes only copies, and applies neither retention nor compaction. Only a new topic can get one. null: none."
        closed:
          type: boolean
          description: A closed topic takes no more records, and its readers end after the last one.
      required:
        - retentionMs
        - retentionFrom
        - retentionBytes
        - archive
        - localRetentionMs
        - localRetentionBytes
        - archiveWithinMs
        - cleanup
        - compactAfterMs
        - compactWithinMs
        - tombstoneMs
        - onFull
        - maxRecordBytes
        - schema
        - compression
        - maxLagMs
        - maxLagSlots
        - minInSync
        - leaderDomains
        - dedupWindowMs
        - dedupWindowCount
        - partitioner
        - priorities
        - keyIndex
        - keyPlacement
        - kafkaSettings
        - transactions
        - origin
        - closed
    NewTerm:
      type: object
      properties:
        inherited:
          type: array
          items:
            $ref: "#/components/schemas/Term"
          minItems: 1
          maxItems: 16
          description: "For a topic that is being restored: the `terms` of the saved topic. Its records then keep their names. A repetition has no effect."
      additionalProperties: false
    Paxos:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        answeredBy:
          type: string
          description: The broker that reported this state.
          example: "1"
        ballot:
          type: string
          description: The current ballot.
        leader:
          type: string
          description: Omitted until the replicas elect a leader.
          example: "1"
        role:
          type: string
          enum:
            - leader
            - candidate
            - follower
            - retired
        promised:
          type: string
          description: The highest ballot promised.
        accepted:
          type: string
          description: The ballot of the last accepted entry.
        acceptedSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The last slot accepted.
          format: int64
        chosen:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The highest slot known to be chosen.
          format: int64
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is not yet readable.
          format: int64
        replicas:
          type: array
          items:
            $ref: "#/components/schemas/Replica"
        voters:
          type: array
          items:
            type: string
            description: A broker whose replica votes.
            example: "1"
          description: A majority of them decides.
        inSyncNeeded:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Writes need this many replicas in sync: a majority, or `minInSync` if that is higher."
          format: int64
        maxLagMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: A replica that lags by more milliseconds is not in sync.
          format: int64
        maxLagSlots:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: A replica that lags by more slots is not in sync.
          format: int64
        leaderships:
          type: array
          items:
            $ref: "#/components/schemas/Leadership"
          description: The last 16 elections that running brokers have seen, newest first.
        logEnd:
          type: array
          items:
            $ref: "#/components/schemas/SlotRun"
          description: The proposers of the last 64 chosen slots, oldest first. It omits slots that are older than all running brokers.
      required:
        - topic
        - partition
        - answeredBy
        - ballot
        - role
        - promised
        - accepted
        - acceptedSlot
        - chosen
        - highWatermark
        - replicas
        - voters
        - inSyncNeeded
        - maxLagMs
        - maxLagSlots
        - leaderships
        - logEnd
    Replica:
      type: object
      properties:
        broker:
          type: string
          description: The broker that holds the replica.
          example: "1"
        acceptedSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The last slot that the replica accepted.
          format: int64
        lagMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The lag behind the leader, in milliseconds.
          format: int64
        lagSlots:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The lag behind the leader, in log entries.
          format: int64
        inSync:
          type: boolean
        state:
          type: string
          enum:
            - leader
            - synced
            - preparing
            - syncing
            - learner
            - unreachable
      required:
        - broker
        - acceptedSlot
        - lagMs
        - lagSlots
        - inSync
        - state
    Leadership:
      type: object
      properties:
        ballot:
          type: string
          description: The ballot of the new leader.
          example: 1.2.3
        leader:
          type: string
          description: The new leader.
          example: "1"
        previous:
          type: string
          description: The leader before it, if there was one.
          example: "1"
        reason:
          type: string
          enum:
            - created
            - failure
            - shutdown
            - transfer
            - stepped-down
            - reconfiguration
            - restart
          description: "`created`: the first election. `failure`: the previous leader died or was unreachable. `shutdown`: it was stopped in an orderly way. `transfer`: it handed over, on request or for balance. `stepped-down`: it lost its majority, or its disk stalled. `reconfiguration`: the replicas changed. `restart`: the new leader had just started, and found no leader."
        leaderlessMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How long there was no leader, if that is known. After a failure, it counts from the last message of the previous leader.
          format: int64
        since:
          type: string
          format: date-time
          description: When it was elected.
          example: 2026-01-31T12:00:00.000Z
      required:
        - ballot
        - leader
        - reason
        - since
    SlotRun:
      type: object
      properties:
        firstSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first of these slots.
          format: int64
        lastSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The last of these slots.
          format: int64
        ballot:
          type: string
          description: The ballot in which they were proposed.
        proposer:
          type: string
          description: The leader of that ballot.
          example: "1"
      required:
        - firstSlot
        - lastSlot
        - ballot
        - proposer
    RepairedFile:
      type: object
      properties:
        wasUnknown:
          type: boolean
          description: The file was unknown, and is deleted. Otherwise it is replaced.
        lostCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offsets that could not be read anywhere, and are now gaps.
          format: int64
      required:
        - wasUnknown
        - lostCount
    FileRepair:
      type: object
      properties:
        name:
          type: string
          minLength: 1
          maxLength: 1024
          description: The `name` of a damaged or unknown file.
      required:
        - name
      additionalProperties: false
    RebuiltFiles:
      type: object
      properties:
        missingCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The files that were missing before this request.
          format: int64
        lostCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How many of their offsets the disks lacked too.
          format: int64
        rewrittenCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The files that this request has written.
          format: int64
        isDone:
          type: boolean
          description: If not, repeat the request.
      required:
        - missingCount
        - lostCount
        - rewrittenCount
        - isDone
    FileRebuild:
      type: object
      properties:
        mode:
          type: string
          enum:
            - check
            - rewrite
            - give-up
          description: "`check` changes nothing. `rewrite` replaces the missing files whose records are all on the disks. `give-up` also removes the lost records permanently."
      required:
        - mode
      additionalProperties: false
    Archive:
      type: object
      properties:
        inUse:
          type: boolean
          description: Whether any topic, even a deleted one, may have files.
        deletionsPaused:
          type: boolean
          description: Whether brokers delete no files.
        conflict:
          type: boolean
          description: Set if another cluster with the same id, such as a clone, has used the archive. That pauses deletions.
        deletedTopicCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The deleted topics that may still have files.
          format: int64
        brokers:
          type: array
          items:
            $ref: "#/components/schemas/BrokerArchive"
      required:
        - inUse
        - deletionsPaused
        - deletedTopicCount
        - brokers
    BrokerArchive:
      type: object
      properties:
        id:
          type: string
          description: The broker’s id.
          example: "1"
        target:
          type: string
          description: Omitted if the broker has none, or does not respond.
        problem:
          type: string
          description: Why it cannot use the archive, or that it does not respond.
        keepsVersions:
          type: boolean
          description: Whether the bucket keeps earlier versions, and so erased records. Omitted if unknown.
      required:
        - id
    CopyBounds:
      type: object
      properties:
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that can be read.
          format: int64
        end:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The high watermark.
          format: int64
        rewrite:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever compaction or an erasure may have removed records. Copies from before that may have records that are gone.
          format: int64
        logEnd:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offset that the next record gets. It lies beyond `end` while a transaction is open.
          format: int64
        open:
          type: array
          items:
            type: object
            properties:
              producerId:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: Its producer.
                format: int64
              serial:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: Its number in its shard.
                format: int64
            required:
              - producerId
              - serial
          description: The transactions that have records here, and whose outcome the partition does not know yet.
        markedCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How many transactions have ended here.
          format: int64
        copiedBelow:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Compaction, an erasure, a restore or the archive has copied the records below this offset, so they no longer name their transactions.
          format: int64
        history:
          type: string
          description: Opaque. It names everything that the log has stored up to now.
        hasHistory:
          type: boolean
          description: Whether the log has grown from the `history` of the request. Omitted if the log no longer reaches back that far.
        archived:
          type: object
          properties:
            history:
              type: string
              description: Opaque.
            below:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: It covers the records below this offset.
              format: int64
          required:
            - history
            - below
          description: An older `history`, which the log can check for as long as those records are in the archive.
      required:
        - logStart
        - end
        - rewrite
        - logEnd
        - open
        - markedCount
        - copiedBelow
    TopicCopyBounds:
      type: object
      properties:
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/CopyBounds"
          description: In the order of the request.
      required:
        - partitions
    CopyReceipt:
      type: object
      properties:
        nextOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The end of the partition.
          format: int64
        recordCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The records of the body that the partition has now, including those that it already had.
          format: int64
        isCut:
          type: boolean
          description: A record has reached `before`. Send no further segments.
      required:
        - nextOffset
        - recordCount
        - isCut
    ClusterRole:
      type: object
      properties:
        revision:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows with each change. A change that gives another one than the present fails.
          format: int64
        standby:
          $ref: "#/components/schemas/Standby"
        closedTopics:
          type: array
          items:
            type: string
            pattern: ^[\w.-]{0,249}\*?$
          maxItems: 100
          description: "During a planned switch: the patterns of the topics that take no records, whatever their settings say."
      additionalProperties: false
    Standby:
      type: object
      properties:
        series:
          type: string
          pattern: ^[\da-f-]{1,32}$
          description: Names the source, and the topics of its backups.
        backup:
          type: string
          pattern: ^[\da-f-]{1,32}$
          description: The newest backup that a follower has begun to copy.
        copiedMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: When the newest backup that it has copied was taken, in epoch milliseconds, or 0.
          format: int64
        outdatedCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The topics of that backup that wait to be copied again.
          format: int64
        follower:
          type: string
          pattern: ^[ -~]{1,40}$
          description: The process that holds the lease.
        pinned:
          type: string
          pattern: ^[\da-f-]{1,32}$
          description: The backup that a promotion has chosen.
        hasKeys:
          type: boolean
          description: That promotion has restored API keys, but not yet all topics.
      required:
        - series
        - backup
        - copiedMs
      additionalProperties: false
      description: Present while the cluster is a standby.
    CopyCut:
      type: object
      properties:
        shards:
          type: array
          items:
            type: object
            properties:
              lastSerial:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: The serial of the latest transaction that has begun.
                format: int64
              uncommitted:
                type: array
                items:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: A serial.
                  format: int64
                description: The transactions up to `lastSerial` that are open, or are being aborted.
            required:
              - lastSerial
              - uncommitted
          description: A transaction belongs to the shard `producerId % 6`. Empty if there has never been a transaction.
      required:
        - shards
    GroupLag:
      type: object
      properties:
        intervalMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The usual time between two samples.
          format: int64
        samples:
          type: array
          items:
            $ref: "#/components/schemas/GroupLagSample"
          description: Oldest first.
      required:
        - intervalMs
        - samples
    GroupLagSample:
      type: object
      properties:
        at:
          type: string
          format: date-time
          description: When the sample was taken.
          example: 2026-01-31T12:00:00.000Z
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Retained records that were neither acknowledged nor parked.
          format: int64
        members:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The members of an ordered group.
          format: int64
        done:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The attempts that have succeeded since the sampling began.
          format: int64
        failed:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The attempts that have failed since the sampling began.
          format: int64
      required:
        - at
        - lag
        - members
        - done
        - failed
    GroupCopyList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/GroupCopy"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    GroupCopy:
      type: object
      properties:
        name:
          type: string
          pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
          description: The name in the source. A restore takes the one in its path.
          example: mailer
        mode:
          $ref: "#/components/schemas/GroupMode"
        selection:
          $ref: "#/components/schemas/Selection"
        config:
          $ref: "#/components/schemas/GroupConfigChange"
        paused:
          type: boolean
          description: Whether the group is paused.
        positions:
          type: array
          items:
            type: object
            properties:
              partition:
                type: integer
                minimum: 0
                maximum: 99999
                description: The partition number, starting at 0.
                format: int64
              nextOffset:
                type: integer
                minimum: 0
                maximum: 999999999999999
                description: The offset at which the group continues.
                format: int64
            required:
              - partition
              - nextOffset
            additionalProperties: false
          maxItems: 1000
          description: Where the group continues. Other partitions begin at offset 0.
        createdByKafka:
          type: boolean
          description: A Kafka consumer has created the group, and it expires when unused.
        deadLettersStopped:
          type: boolean
          description: The caller that set `deadLetterTopic` has lost its rights. The restored group copies no dead letters until that is set again.
        progress:
          type: string
          description: "Opaque: the unfinished and parked records below the positions, their attempts, and the metadata of Kafka’s offsets."
      required:
        - mode
        - positions
      additionalProperties: false
    GroupMode:
      type: string
      enum:
        - ordered
        - queue
      description: "`ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time."
    Selection:
      type: object
      properties:
        keys:
          type: array
          items:
            type: string
          maxItems: 100
          description: Records with one of these keys.
        keysBase64:
          type: array
          items:
            type: string
          maxItems: 100
          description: The same, for keys that are not UTF-8.
        keyPrefixes:
          type: array
          items:
            type: string
          maxItems: 100
          description: Also records whose key begins with one of these.
        filter:
          type: string
          description: Of those, only the records that meet all terms of this filter.
      additionalProperties: false
      description: Selects records. Without keys and prefixes, only the filter decides.
    GroupConfigChange:
      type: object
      properties:
        leaseMs:
          type: integer
          minimum: 5000
          maximum: 43200000
          description: How long a silent worker keeps its records or partitions.
          format: int64
        timeoutMs:
          type:
            - integer
            - "null"
          minimum: 100
          maximum: 604800000
          description: "How long one attempt may take. After that, its lease is not extended, and it counts as failed. null: no limit."
          format: int64
        maxAttempts:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 1000
          description: "How often a record is tried before it is parked. null: no limit."
          format: int64
        retryMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: The delay before a failed record is tried again. It doubles with each attempt, and gets up to 25 % of jitter.
          format: int64
        maxRetryMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: The delay at which `retryMs` stops doubling.
          format: int64
        maxConcurrency:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 100000
          description: "The most records of a queue that all workers together hold at a time. null: no limit."
          format: int64
        concurrencyPerKey:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 100000
          description: "The most records of one key that all workers of a queue together hold at a time. Above 1, it overrides `order`. null: no limit."
          format: int64
        ratePerSecond:
          type:
            - number
            - "null"
          minimum: 0.00001
          maximum: 1000000
          description: "The most attempts per second that all workers of a queue together begin. 0.5 means 30 a minute. null: no limit."
          format: double
        order:
          type: string
          enum:
            - none
            - key
          description: "`key` makes a queue deliver the records of each key one at a time, in order. Cannot be changed once the group exists."
        maxOpen:
          type: integer
          minimum: 1
          maximum: 100000
          description: The most records that may be running, delayed or parked. At the limit, a queue starts no new records.
          format: int64
        deadLetterTopic:
          type:
            - string
            - "null"
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: "The topic to which parked records are copied before they are dismissed. null: they stay parked."
      additionalProperties: false
      description: Omitted settings keep their values, or get their defaults in a new group.
    GroupInfo:
      type: object
      properties:
        name:
          type: string
          pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
          description: The name of a consumer group, with at most 255 bytes.
          example: mailer
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        mode:
          $ref: "#/components/schemas/GroupMode"
        paused:
          type: boolean
          description: A paused group delivers no records. Workers can still settle the ones they have.
        id:
          type: string
          description: Changes if the group is deleted and created again.
        selection:
          $ref: "#/components/schemas/Selection"
        config:
          $ref: "#/components/schemas/GroupConfig"
        positions:
          type: array
          items:
            $ref: "#/components/schemas/GroupPosition"
      required:
        - name
        - topic
        - mode
        - paused
        - id
        - config
        - positions
    GroupConfig:
      type: object
      properties:
        leaseMs:
          type: integer
          minimum: 5000
          maximum: 43200000
          description: How long a silent worker keeps its records or partitions.
          format: int64
        timeoutMs:
          type:
            - integer
            - "null"
          minimum: 100
          maximum: 604800000
          description: "How long one attempt may take. After that, its lease is not extended, and it counts as failed. null: no limit."
          format: int64
        maxAttempts:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 1000
          description: "How often a record is tried before it is parked. null: no limit."
          format: int64
        retryMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: The delay before a failed record is tried again. It doubles with each attempt, and gets up to 25 % of jitter.
          format: int64
        maxRetryMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: The delay at which `retryMs` stops doubling.
          format: int64
        maxConcurrency:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 100000
          description: "The most records of a queue that all workers together hold at a time. null: no limit."
          format: int64
        concurrencyPerKey:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 100000
          description: "The most records of one key that all workers of a queue together hold at a time. Above 1, it overrides `order`. null: no limit."
          format: int64
        ratePerSecond:
          type:
            - number
            - "null"
          minimum: 0.00001
          maximum: 1000000
          description: "The most attempts per second that all workers of a queue together begin. 0.5 means 30 a minute. null: no limit."
          format: double
        order:
          type: string
          enum:
            - none
            - key
          description: "`key` makes a queue deliver the records of each key one at a time, in order. Cannot be changed once the group exists."
        maxOpen:
          type: integer
          minimum: 1
          maximum: 100000
          description: The most records that may be running, delayed or parked. At the limit, a queue starts no new records.
          format: int64
        deadLetterTopic:
          type:
            - string
            - "null"
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: "The topic to which parked records are copied before they are dismissed. null: they stay parked."
      required:
        - leaseMs
        - timeoutMs
        - maxAttempts
        - retryMs
        - maxRetryMs
        - maxConcurrency
        - concurrencyPerKey
        - ratePerSecond
        - order
        - maxOpen
        - deadLetterTopic
    GroupPosition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        nextOffset:
          type: integer
          minimum: 0
          maximum: 999999999999999
          description: The offset at which the group continues.
          format: int64
      required:
        - partition
        - nextOffset
    ClusterHealth:
      type: object
      properties:
        broker:
          type: string
          description: The responding broker.
          example: "1"
        items:
          type: array
          items:
            $ref: "#/components/schemas/BrokerHealth"
      required:
        - broker
        - items
    BrokerHealth:
      type: object
      properties:
        id:
          type: string
          description: The broker’s id.
          example: "1"
        report:
          $ref: "#/components/schemas/HealthReport"
        failedProbes:
          type: array
          items:
            $ref: "#/components/schemas/FailedProbe"
          description: Its links that carry heartbeats, but not requests. Omitted if that is unknown.
      required:
        - id
    HealthReport:
      type: object
      properties:
        ready:
          type: boolean
          description: Whether its `/readyz` passes.
        reason:
          type: string
          description: Why it is not ready.
        controller:
          type: string
          description: Omitted if the broker reaches none.
          example: "1"
        unheard:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: The members whose heartbeats do not arrive.
        conditions:
          type: array
          items:
            $ref: "#/components/schemas/HealthCondition"
          description: Its unhealthy states, except those of peers and links.
        fingerprints:
          type: array
          items:
            type: string
          description: Of its cluster secrets. It signs with the first.
        kafkaSettings:
          type: string
          description: A checksum of its defaults and limits for Kafka clients, if it serves them.
        encryption:
          type: string
          description: "How it connects to other brokers: `certificates`, `secret`, `plaintext` or `loopback`."
        certificates:
          type: array
          items:
            $ref: "#/components/schemas/HealthCertificate"
          description: Of its ports that have TLS.
      required:
        - ready
        - unheard
        - conditions
        - fingerprints
        - encryption
        - certificates
    HealthCondition:
      type: object
      properties:
        name:
          type: string
          description: Such as `disk-slow`. The manual’s page on monitoring lists the names.
        message:
          type: string
          description: What the broker has found.
        lastedMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: For how long it has lasted.
          format: int64
      required:
        - name
        - message
        - lastedMs
    HealthCertificate:
      type: object
      properties:
        listener:
          type: string
          description: "`public` or `internal`."
        expiresInMs:
          type: number
          description: Negative after it has expired.
      required:
        - listener
        - expiresInMs
    FailedProbe:
      type: object
      properties:
        peer:
          type: string
          description: The broker to which the requests were sent.
          example: "1"
        outcome:
          type: string
          enum:
            - no-response
            - drops-large
          description: "`drops-large`: a small request passed, and one of 16 KiB did not."
      required:
        - peer
        - outcome
    Health:
      type: object
      properties:
        status:
          type: string
          enum:
            - ok
            - unavailable
        reason:
          type: string
          description: Why the broker is unavailable.
        clockWarning:
          type: string
          description: "Only from `/readyz`: a current or recent problem with the broker’s clock."
      required:
        - status
    Rates:
      type: object
      properties:
        from:
          type: string
          format: date-time
          description: The start of the first step.
          example: 2026-01-31T12:00:00.000Z
        to:
          type: string
          format: date-time
          description: The end of the last step, at most one step ago.
          example: 2026-01-31T12:00:00.000Z
        stepMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The length of a step.
          format: int64
        completeFrom:
          type: string
          format: date-time
          description: Values before this time may be too low, because all replicas of a partition have restarted. Usually equal to `from`.
          example: 2026-01-31T12:00:00.000Z
        missingPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that are not counted, because none of their replicas responded.
          format: int64
        series:
          type: array
          items:
            $ref: "#/components/schemas/RateSeries"
      required:
        - from
        - to
        - stepMs
        - completeFrom
        - missingPartitions
        - series
    RateSeries:
      type: object
      properties:
        name:
          type: string
          description: The id of the broker, or the name of the topic.
        current:
          type: number
          minimum: 0
          description: Records stored per second, over the last 5 to 10 seconds.
          format: double
        values:
          type: array
          items:
            type: number
            minimum: 0
            description: Records per second.
            format: double
          description: One value per complete step, oldest first.
      required:
        - name
        - current
        - values
    Histogram:
      type: object
      properties:
        from:
          type: string
          format: date-time
          description: The start of the first bucket.
          example: 2026-01-31T12:00:00.000Z
        to:
          type: string
          format: date-time
          description: The exclusive end of the last bucket, which may be shorter than the others.
          example: 2026-01-31T12:00:00.000Z
        bucketMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The length of a bucket.
          format: int64
        counts:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 9007199254740991
            description: The number of records.
            format: int64
          description: One count per bucket, oldest first.
        missingPartitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The partition number, starting at 0.
            format: int64
          description: Partitions that are not counted, because none of their replicas responded.
      required:
        - from
        - to
        - bucketMs
        - counts
        - missingPartitions
    SchemaRefusals:
      type: object
      properties:
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The refused writes. A batch counts once.
          format: int64
        incomplete:
          type: boolean
          description: A broker did not respond, so its refusals are missing.
      required:
        - count
        - incomplete
    ApiKeyCopyList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/ApiKeyCopy"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    ApiKeyCopy:
      type: object
      properties:
        id:
          type: string
          pattern: ^(?:[0-9A-Za-z]{12}|anonymous)$
          description: The 12 characters after `synod_key_`, or `anonymous` for callers without credentials.
          example: KijqdREQEUr1
        name:
          type: string
          pattern: ^[A-Za-z0-9][\w.@-]{0,63}$
          description: A label for people. It need not be unique.
        grants:
          type: array
          items:
            type: string
            pattern: ^(?:observe|operate|admin|(?:read|produce|manage):(?:[\w.-]{1,249}\*?|\*)|(?:join|transact):(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,255}\*?|\*)|(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,256}\*?)$
          maxItems: 100
          description: What the API key allows.
          example:
            - read:orders-*
        limits:
          $ref: "#/components/schemas/Limits"
        blocked:
          type: array
          items:
            type: string
            pattern: ^[!-~]{1,128}$
          maxItems: 1000
          description: The subjects whose tokens are rejected.
        createdAt:
          type: string
          format: date-time
          description: When the API key was created.
          example: 2026-01-31T12:00:00.000Z
        expiresAt:
          type: string
          format: date-time
          description: When the API key expires.
          example: 2026-01-31T12:00:00.000Z
        hash:
          type: string
          minLength: 43
          maxLength: 43
          pattern: ^[\w-]+$
          description: The SHA-256 of the secret. Only `anonymous` has none.
        scram:
          type: object
          properties:
            sha256:
              type: string
              minLength: 86
              maxLength: 86
              pattern: ^[\w-]+$
              description: For SCRAM-SHA-256.
            sha512:
              type: string
              minLength: 171
              maxLength: 171
              pattern: ^[\w-]+$
              description: For SCRAM-SHA-512.
          required:
            - sha256
            - sha512
          additionalProperties: false
          description: The verifiers for Kafka’s clients. Their holder can pose as a broker towards this API key’s clients.
      required:
        - id
        - name
        - grants
        - limits
      additionalProperties: false
    Limits:
      type: object
      properties:
        requestsPerSecond:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Requests per second, at each broker.
          format: int64
        produceBytesPerSecond:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Produced bytes per second, at each broker.
          format: int64
        readBytesPerSecond:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Read bytes per second, at each broker.
          format: int64
        streams:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Open WebSockets, streams and ingests, at each broker.
          format: int64
        partitions:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Partitions that the principal has created, in all existing topics.
          format: int64
      additionalProperties: false
      description: An omitted limit means unlimited.
    RestoredApiKeys:
      type: object
      properties:
        restored:
          type: array
          items:
            type: string
          description: The ids of the API keys that work again from now on.
        existing:
          type: array
          items:
            type: string
          description: The ids that the cluster already had. These API keys are unchanged.
        brokersBehind:
          type: array
          items:
            type: string
            description: The id of a broker.
            example: "1"
          description: The change holds at all brokers except these, which are down or did not confirm it in time.
        ended:
          $ref: "#/components/schemas/OwnedWork"
      required:
        - restored
        - existing
        - brokersBehind
    OwnedWork:
      type: object
      properties:
        transactions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of open transactions.
          format: int64
        schedules:
          type: array
          items:
            $ref: "#/components/schemas/OwnedSchedules"
        webhooks:
          type: array
          items:
            $ref: "#/components/schemas/OwnedWebhook"
        deadLetters:
          type: array
          items:
            $ref: "#/components/schemas/OwnedDeadLetters"
          description: The groups whose dead letters are copied with its rights.
        incomplete:
          type: boolean
          description: "True if there may be more: a shard did not respond, or a change has stopped only some schedules of a topic."
      required:
        - transactions
        - schedules
        - webhooks
        - deadLetters
      description: When an owner loses its rights, its open transactions are aborted. Its schedules, webhooks and the copying of its dead letters stop, and keep their data. A change of credentials has this as `ended`, unless it ends nothing.
    OwnedSchedules:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of schedules.
          format: int64
      required:
        - topic
        - count
    OwnedWebhook:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        name:
          type: string
          description: The name of the webhook.
      required:
        - topic
        - name
    OwnedDeadLetters:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        group:
          type: string
          description: The name of the group.
        deadLetterTopic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
      required:
        - topic
        - group
        - deadLetterTopic
    ApiKeyCopies:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/ApiKeyCopy"
          maxItems: 1000
          description: The API keys.
      required:
        - items
      additionalProperties: false
    IssuerSpec:
      type: object
      properties:
        kind:
          $ref: "#/components/schemas/IssuerKind"
        issuer:
          type: string
          minLength: 1
          maxLength: 512
          description: The `iss` claim of its JWTs. Required for `jwt`.
        audience:
          description: A text, or a list of texts. The `aud` claim must contain one of them. Required for `jwt`.
        audienceClaim:
          type: string
          minLength: 1
          maxLength: 256
          description: The claim to use instead of `aud`.
        subjectClaim:
          type: string
          minLength: 1
          maxLength: 256
          description: "The claim that names the caller. Default: `sub`."
        algorithms:
          type: array
          items:
            $ref: "#/components/schemas/JwtAlgorithm"
          minItems: 1
          maxItems: 11
          description: "The accepted algorithms. Default: all."
        jwks:
          $ref: "#/components/schemas/JsonWebKeySet"
        jwksUrl:
          type: string
          minLength: 1
          maxLength: 2048
          description: "Where to fetch the keys. Default: OpenID discovery at `issuer`."
        ca:
          type: string
          minLength: 1
          maxLength: 16384
          description: The certificate of a private CA for fetching the keys, in PEM.
        login:
          $ref: "#/components/schemas/IssuerLogin"
        rules:
          type: array
          items:
            $ref: "#/components/schemas/IssuerRule"
          maxItems: 100
          description: All matching rules add their grants.
        blocked:
          type: array
          items:
            type: string
            minLength: 1
            maxLength: 255
            description: A subject.
          maxItems: 1000
          description: Subjects whose credentials are rejected.
        issuedAfter:
          type: string
          format: date-time
          description: Credentials that were issued earlier are rejected.
          example: 2026-01-31T12:00:00.000Z
      required:
        - kind
        - rules
      additionalProperties: false
    IssuerKind:
      type: string
      enum:
        - jwt
        - certificate
      description: Whether callers show JWTs or client certificates.
    JwtAlgorithm:
      type: string
      enum:
        - ES256
        - ES384
        - ES512
        - EdDSA
        - Ed25519
        - RS256
        - RS384
        - RS512
        - PS256
        - PS384
        - PS512
    JsonWebKeySet:
      type: object
      properties:
        keys:
          type: array
          items:
            type: object
            additionalProperties: {}
          description: JSON Web Keys (RFC 7517).
      required:
        - keys
      additionalProperties: false
      description: The public keys. Brokers then fetch nothing.
    IssuerLogin:
      type: object
      properties:
        clientId:
          type: string
          minLength: 1
          maxLength: 256
          description: The id of a public client, which has no secret.
        scope:
          type: string
          minLength: 1
          maxLength: 1024
          description: "The scopes to ask for, separated by spaces. Default: `openid`."
        parameters:
          type: object
          additionalProperties:
            type: string
          description: Further parameters of the authorization request, such as `audience` or `resource`.
        useIdToken:
          type: boolean
          description: Logs in with the ID token instead of the access token.
        authorizationUrl:
          type: string
          minLength: 1
          maxLength: 2048
          description: "Default: from OpenID discovery at `issuer`."
        tokenUrl:
          type: string
          minLength: 1
          maxLength: 2048
          description: "Default: from OpenID discovery at `issuer`."
      required:
        - clientId
      additionalProperties: false
      description: Lets the console log in at the issuer, with the redirect URI `/console/login/{issuer}`. Anyone can read these settings.
    IssuerRule:
      type: object
      properties:
        claim:
          type: string
          minLength: 1
          maxLength: 256
          description: The name of a claim, or a JSON pointer. Certificates have the claims `cn`, `uri` and `dns`.
        value:
          description: "The exact text, number or boolean, or a prefix followed by `*`. Default: any value."
        grants:
          type: array
          items:
            type: string
            pattern: ^(?:observe|operate|admin|(?:read|produce|manage):(?:[\w.-]{1,249}\*?|\*)|(?:join|transact):(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,255}\*?|\*)|(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,256}\*?)$|^(?:read|produce|manage|join|transact):[\w.-]{1,120}\.\{sub\}(?:\.[\w.-]{0,60}\*?)?$|^(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){0,60}\{sub\}(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,60}\*?)?$
          maxItems: 100
          description: What a matching caller may do. `{sub}` stands for its subject.
        within:
          type: array
          items:
            type: string
            pattern: ^(?:observe|operate|admin|(?:read|produce|manage):(?:[\w.-]{1,249}\*?|\*)|(?:join|transact):(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,255}\*?|\*)|(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,256}\*?)$|^(?:read|produce|manage|join|transact):[\w.-]{1,120}\.\{sub\}(?:\.[\w.-]{0,60}\*?)?$|^(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){0,60}\{sub\}(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,60}\*?)?$
          maxItems: 100
          description: The claim lists grants, and each counts if these cover it.
        limits:
          $ref: "#/components/schemas/Limits"
      required:
        - claim
      additionalProperties: false
    ProtectedResource:
      type: object
      properties:
        resource:
          type: string
          description: The URL of this broker.
        authorization_servers:
          type: array
          items:
            type: string
          description: The issuers that publish their keys.
        bearer_methods_supported:
          type: array
          items:
            type: string
          description: Always `header`.
      required:
        - resource
        - bearer_methods_supported
    InventoryList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/ScopedInventories"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    ScopedInventories:
      type: object
      properties:
        topic:
          type: string
          description: Empty for the API keys and issuers.
        inventories:
          type: array
          items:
            $ref: "#/components/schemas/Inventory"
          description: One for each file.
      required:
        - topic
        - inventories
    Inventory:
      type: object
      properties:
        name:
          type: string
          pattern: ^\w[\w.-]{0,63}$
          description: Tells the files of a cluster apart.
        paths:
          type: array
          items:
            type: string
            pattern: ^[!-~]+$
          description: The entries and fields that the file has declared.
      required:
        - name
        - paths
      additionalProperties: false
    TopicSpec:
      type: object
      properties:
        partitions:
          type: integer
          minimum: 1
          maximum: 1000
          description: "The number of partitions. Default: 1."
          format: int64
        replicationFactor:
          type: integer
          minimum: 1
          maximum: 7
          description: "Replicas per partition. Default: 3, or all brokers if there are fewer."
          format: int64
        config:
          $ref: "#/components/schemas/TopicConfigChange"
      additionalProperties: false
    TopicConfigChange:
      type: object
      properties:
        retentionMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The age at which records are trimmed. null: no limit."
          format: int64
        retentionFrom:
          type: string
          enum:
            - append
            - timestamp
          description: Whether retentionMs counts from a record’s append, or from the timestamp that its producer gave it.
        retentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition at which its oldest records are trimmed. null: no limit."
          format: int64
        archive:
          type: boolean
          description: Moves old records to the archive, as Parquet files. retentionMs and retentionBytes then cover the whole history.
        localRetentionMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The age at which archived records leave the brokers’ disks. null: one day, or retentionMs if that is shorter."
          format: int64
        localRetentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition on a broker’s disk at which its oldest archived records leave it. null: retentionBytes."
          format: int64
        archiveWithinMs:
          type: integer
          minimum: 1000
          maximum: 86400000
          description: The longest time that a record waits to be archived.
          format: int64
        cleanup:
          type: string
          enum:
            - delete
            - none
            - compact
            - compact-delete
          description: "`delete` applies retention. `compact` keeps the latest record of each key, and `compact-delete` does both. With `none`, only an explicit trim removes records."
        compactAfterMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Compaction keeps all records that are younger than this.
          format: int64
        compactWithinMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The longest time that a record waits for compaction, after compactAfterMs. null: only when the partition has doubled."
          format: int64
        tombstoneMs:
          type: integer
          minimum: 1000
          maximum: 9007199254740991
          description: How long compaction keeps a tombstone at least, so that readers learn of it.
          format: int64
        onFull:
          type: string
          enum:
            - trim
            - reject
          description: Whether a partition that has reached retentionBytes trims its oldest records, or rejects new ones with `topic-full`.
        maxRecordBytes:
          type: integer
          minimum: 1
          maximum: 10485760
          description: "The largest record: key, value and headers together. Only Kafka’s port takes more than 1 MiB. Unless you lower it, a compressed Kafka batch may hold records of up to 10 MiB."
          format: int64
        schema:
          type:
            - object
            - "null"
          additionalProperties: {}
          description: "A JSON Schema that the value of each new record must match. null: any value."
        compression:
          type: string
          enum:
            - producer
            - gzip
            - none
          description: "`producer` stores the batches of Kafka’s producers as they were compressed. `gzip` also compresses other batches from 4 KiB on, and `none` decompresses all. A topic with a key index stores new records uncompressed."
        maxLagMs:
          type: integer
          minimum: 100
          maximum: 3600000
          description: "MaxLag: the longest delay at which a replica still counts as in sync."
          format: int64
        maxLagSlots:
          type: integer
          minimum: 1
          maximum: 1000000
          description: The most log entries that an in-sync replica may lack.
          format: int64
        minInSync:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 7
          description: "How many replicas must be in sync to accept a record. null: a majority of the replicas."
          format: int64
        leaderDomains:
          type:
            - string
            - "null"
          pattern: ^[^\s,]{1,255}(,[^\s,]{1,255}){0,6}$
          description: "The failure domains in which the leaders should be, best first, with commas in between. null: any."
        dedupWindowMs:
          type: integer
          minimum: 1000
          maximum: 604800000
          description: How long an idempotency key is remembered. Cannot be changed once the topic exists.
          format: int64
        dedupWindowCount:
          type: integer
          minimum: 1
          maximum: 500000
          description: How many idempotency keys a partition remembers. Cannot be changed once the topic exists.
          format: int64
        partitioner:
          type: string
          enum:
            - crc32
            - murmur2
          description: The hash that maps a key to a partition. `crc32` matches librdkafka, and `murmur2` matches Kafka’s Java client. Cannot be changed once the topic exists.
        priorities:
          type:
            - integer
            - "null"
          minimum: 2
          maximum: 10
          description: "The number of priorities, each of which is one partition. Queues start the records of priority 0 first. null: none. Cannot be changed once the topic exists."
          format: int64
        keyIndex:
          type: boolean
          description: Indexes the keys, for their latest values and for conditional writes. The number of partitions is then fixed. A compacted topic has the index too, unless keyPlacement is `free`.
        keyPlacement:
          type: string
          enum:
            - checked
            - free
          description: With `free`, a compacted topic accepts any key in any partition, and so has no key index.
        kafkaSettings:
          type:
            - string
            - "null"
          pattern: ^[ -~]{1,4096}$
          description: "What Kafka clients have set, as `name=value` with spaces in between. null: none."
        transactions:
          type: boolean
          description: Whether transactions may write to the topic. An open one delays all readers of its partitions.
        origin:
          type:
            - string
            - "null"
          pattern: ^[ -~]{1,200}$
          description: "What the topic is being restored from. Until it is cleared, the topic takes only copies, and applies neither retention nor compaction. Only a new topic can get one. null: none."
        closed:
          type: boolean
          description: A closed topic takes no more records, and its readers end after the last one.
      additionalProperties: false
      description: Omitted settings keep their values, or get their defaults in a new topic.
    WebhookSpec:
      type: object
      properties:
        url:
          type: string
          maxLength: 1024
          description: Where the records are sent. A public address needs HTTPS, and any other must be in `webhooks.allow`.
        headers:
          type: object
          additionalProperties:
            type: string
          description: "Sent with every request, such as `Authorization`. Their values are never returned. Default: none."
        secret:
          type: string
          pattern: ^whsec_(?:[A-Za-z0-9+/]{4}){8,21}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$
          description: "Default: a random one, or the one that the webhook has."
        from:
          type: string
          description: "Where a new webhook starts: `latest` (the default), `earliest`, or any other start position of a read."
        selection:
          $ref: "#/components/schemas/Selection"
        config:
          $ref: "#/components/schemas/GroupConfigChange"
      required:
        - url
      additionalProperties: false
    PlannedStart:
      type: object
      properties:
        from:
          type: string
          description: Where the group would start.
        partitions:
          type: integer
          minimum: 1
          maximum: 1000
          description: How many partitions the topic will have by then.
      required:
        - from
        - partitions
      additionalProperties: false
    Room:
      type: object
      properties:
        groups:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further groups of the topic, including those of webhooks.
          format: int64
        partitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further partitions in the cluster.
          format: int64
        schemaBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further memory for the schemas of all topics.
          format: int64
        webhooks:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further webhooks in the cluster.
          format: int64
        ownWebhooks:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further webhooks that the caller can own.
          format: int64
        ownWebhookNames:
          type: array
          items:
            type: string
          description: The webhooks of the topic that already count as its own.
      required:
        - groups
  parameters:
    topic-path:
      schema:
        type: string
        pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
        description: The name of a topic.
        example: orders
      required: true
      description: The name of a topic.
      name: topic
      in: path
    partition-path:
      schema:
        type: integer
        format: int32
        minimum: 0
        maximum: 99999
        description: The partition number, starting at 0.
        example: 0
      required: true
      description: The partition number, starting at 0.
      name: partition
      in: path
    group-path:
      schema:
        type: string
        pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
        description: The name of a consumer group, with at most 255 bytes.
        example: mailer
      required: true
      description: The name of a consumer group, with at most 255 bytes.
      name: group
      in: path
    pageToken-query:
      schema:
        type: string
        maxLength: 750
        description: The `nextPageToken` of the previous page.
      required: false
      description: The `nextPageToken` of the previous page.
      name: pageToken
      in: query
    ticket-query:
      schema:
        type: string
        description: From POST /v1/tickets, for clients that cannot send `Authorization`. Such a request is never redirected.
      required: false
      description: From POST /v1/tickets, for clients that cannot send `Authorization`. Such a request is never redirected.
      name: ticket
      in: query
    topicId-query:
      schema:
        type: string
        description: The request fails with `topic-deleted` unless the topic has this id.
      required: false
      description: The request fails with `topic-deleted` unless the topic has this id.
      name: topicId
      in: query
  headers:
    Synod-Cluster:
      schema:
        type: string
        description: The id of the broker’s cluster. Empty until it has joined one.
      required: true
      description: The id of the broker’s cluster. Empty until it has joined one.
paths:
  /v1/topics/{topic}/terms:
    post:
      operationId: openTerm
      tags:
        - tools
      summary: Begin a new term at the present end of each partition
      description: Use it after the topic was set back in time, before clients return. Cursors and ETags of the lost records are then refused, and new records get new names. Recoveries and `synod backup restore` do this by themselves. Without `inherited`, it also needs the grant `operate`. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - topic-not-restoring
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
      requestBody:
        required: false
        content:
          application/json:
            example: {}
            schema:
              $ref: "#/components/schemas/NewTerm"
      responses:
        "200":
          description: The topic with its terms.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the topic, for If-Match.
              required: true
              description: Identifies this revision of the topic, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Topic"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/paxos:
    get:
      operationId: getPaxos
      tags:
        - tools
      summary: Show the live Paxos state of a partition
      description: Returns the leader’s view, or the responding broker’s view if the leader is unreachable. Needs `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - no-leader
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
      responses:
        "200":
          description: The state of the Paxos group.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Paxos"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/paxos/events:
    get:
      operationId: followPaxos
      tags:
        - tools
      summary: Follow the Paxos messages of a partition, as server-sent events
      description: Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or one slot, on one clock. The stream starts with what the brokers have kept. Then it adds each election and catch-up, and about one slot per second. It never contains the contents of records. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a `watch` frame. Needs `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - no-leader
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 999999999999999
            description: Asks the `paxos` feed for the path of this slot, such as the `Record-Slot` of a receipt.
          required: false
          description: Asks the `paxos` feed for the path of this slot, such as the `Record-Slot` of a receipt.
          name: slot
          in: query
        - $ref: "#/components/parameters/ticket-query"
      responses:
        "200":
          description: The events.
          content:
            text/event-stream:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/repair:
    post:
      operationId: repairFile
      tags:
        - tools
      summary: Give up a damaged or unknown file of the archive
      description: Replaces a damaged file by one with the records that can still be read, or deletes an unknown one. Either can lose records permanently. An intact file is refused. An unknown one waits up to a minute, in which a copy of the cluster can object. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - archive-unavailable
        - archive-damaged
        - not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              name: 0000000000000000-7-5d41402a.parquet
            schema:
              $ref: "#/components/schemas/FileRepair"
      responses:
        "200":
          description: Repaired.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RepairedFile"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/rebuild:
    post:
      operationId: rebuildFiles
      tags:
        - tools
      summary: Write the missing files of a partition again, or give them up
      description: Lost records at the start of the partition are trimmed. Later ones become gaps. Needs `admin`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - archive-unavailable
        - archive-damaged
        - not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              mode: check
            schema:
              $ref: "#/components/schemas/FileRebuild"
      responses:
        "200":
          description: What was found and done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RebuiltFiles"
        default:
          $ref: "#/components/responses/Problem"
  /v1/archive/mark:
    post:
      operationId: markArchive
      tags:
        - tools
      summary: Use the target again after its files were lost
      description: All brokers must respond, and share the target. It pauses deletions, and gives up no records. Needs `admin`.
      x-problems:
        - not-found
        - archive-not-ready
        - archive-unavailable
        - replica-behind
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "200":
          description: Marked.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Archive"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/copy/bounds:
    get:
      operationId: getCopyBounds
      tags:
        - tools
      summary: Show which offsets a backup of a partition must cover
      description: Linearizable. During a restore, `end` is the offset at which it continues. Needs `read:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - upgrade-unfinished
        - replica-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - schema:
            type: string
            pattern: ^[1-9]\d{0,14}-\d{1,10}$
            description: The `history` of earlier bounds.
          required: false
          description: The `history` of earlier bounds.
          name: history
          in: query
      responses:
        "200":
          description: The bounds.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CopyBounds"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/copy/bounds:
    get:
      operationId: getTopicCopyBounds
      tags:
        - tools
      summary: Show the bounds of several partitions
      description: Each item is linearizable. The request fails if one of the partitions does. Needs `read:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - upgrade-unfinished
        - replica-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - replica-behind
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            pattern: ^\d{1,3}(?:@[1-9]\d{0,14}-\d{1,10})?(?:,\d{1,3}(?:@[1-9]\d{0,14}-\d{1,10})?){0,63}$
            description: "At most 64 partitions, each perhaps with the `history` of earlier bounds, such as `0,1@17-2864`. Default: 0."
          required: false
          description: "At most 64 partitions, each perhaps with the `history` of earlier bounds, such as `0,1@17-2864`. Default: 0."
          name: partitions
          in: query
        - $ref: "#/components/parameters/topicId-query"
        - schema:
            type: boolean
            description: "`true` first seals the partitions if the topic is closed, so that no delayed write can follow."
          required: false
          description: "`true` first seals the partitions if the topic is closed, so that no delayed write can follow."
          name: final
          in: query
      responses:
        "200":
          description: The bounds.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TopicCopyBounds"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/copy:
    get:
      operationId: readCopy
      tags:
        - tools
      summary: Read records in their stored form, for a backup
      description: Returns about 1 MiB of binary segments, which cover the offsets from `from` up to `Copy-Next`, gaps included. Repeat it from there until it reaches `until`. The bodies can be concatenated. The read is linearizable, and never shows the records of an aborted transaction. Needs `read:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - upgrade-unfinished
        - replica-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - offset-trimmed
        - offset-out-of-range
        - replica-behind
        - archive-unavailable
        - archive-damaged
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 9007199254740991
            description: "The first offset. Default: the start of the log."
          required: false
          description: "The first offset. Default: the start of the log."
          name: from
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 9007199254740991
            description: "The end (exclusive). Default: the high watermark."
          required: false
          description: "The end (exclusive). Default: the high watermark."
          name: until
          in: query
        - schema:
            type: boolean
            description: "`true` reads up to `logEnd`, including the records of open transactions. The body then begins with a JSON array, which has `[from, next, producerId, serial]` for each range of offsets that a transaction has written."
          required: false
          description: "`true` reads up to `logEnd`, including the records of open transactions. The body then begins with a JSON array, which has `[from, next, producerId, serial]` for each range of offsets that a transaction has written."
          name: transactions
          in: query
      responses:
        "200":
          description: The segments.
          headers:
            Copy-Next:
              schema:
                type: string
                description: The offset at which the next read begins.
              required: true
              description: The offset at which the next read begins.
            Copy-Segments-At:
              schema:
                type: string
                description: The byte of the body at which the segments begin.
              required: true
              description: The byte of the body at which the segments begin.
          content:
            application/vnd.synod.copy:
              schema:
                type: string
                format: binary
        default:
          $ref: "#/components/responses/Problem"
    post:
      operationId: appendCopy
      tags:
        - tools
      summary: Restore records with their offsets and times
      description: "Only for a topic with the setting `origin`. The body has consecutive segments from a read of a copy: at most 4096, in 16 MiB. The partition skips what it already has, so a retry is always safe. A body that begins beyond its end gets `offset-mismatch`. After an error, it may have a part of the body. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - upgrade-unfinished
        - replica-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - invalid-copy
        - batch-too-large
        - unsupported-media-type
        - topic-not-restoring
        - offset-mismatch
        - not-enough-in-sync
        - disk-full
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 140737488355328
            description: The `logStart` of the source. The partition is trimmed to this offset, which may lie beyond its end.
          required: false
          description: The `logStart` of the source. The partition is trimmed to this offset, which may lie beyond its end.
          name: start
          in: query
        - $ref: "#/components/parameters/topicId-query"
        - schema:
            type: string
            format: date-time
            description: The restore ends at the first record that was appended at or after this time.
            example: 2026-01-31T12:00:00.000Z
          required: false
          description: The restore ends at the first record that was appended at or after this time.
          name: before
          in: query
      requestBody:
        required: false
        content:
          application/vnd.synod.copy:
            example: ""
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: A majority of the replicas has the records.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CopyReceipt"
        default:
          $ref: "#/components/responses/Problem"
  /v1/copy/role:
    get:
      operationId: getRole
      tags:
        - tools
      summary: Show whether the cluster is a standby, or is closed for a switch
      description: Linearizable. Needs `observe`.
      x-problems:
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "200":
          description: The role.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ClusterRole"
        default:
          $ref: "#/components/responses/Problem"
    put:
      operationId: setRole
      tags:
        - tools
      summary: Replace the role of the cluster
      description: An empty object ends the standby role, and opens the topics that a switch has closed. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - etag-mismatch
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/json:
            example: {}
            schema:
              $ref: "#/components/schemas/ClusterRole"
      responses:
        "204":
          description: Stored.
        default:
          $ref: "#/components/responses/Problem"
  /v1/copy/transactions:
    get:
      operationId: getCopyCut
      tags:
        - tools
      summary: Show which transactions a backup must hold
      description: Linearizable. A backup holds all records of the transactions that were committed at this moment, and none of the others. The response has only numbers, and names no topic and no caller. Needs credentials, but no particular grant.
      x-problems:
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "200":
          description: The state of each shard of transactions.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CopyCut"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/lag:
    get:
      operationId: getGroupLag
      tags:
        - tools
      summary: Show the lag of a consumer group over the last 15 minutes
      description: The coordinator samples active groups and keeps the samples in memory. The history is therefore shorter if the group was idle or the coordinator has changed. This call starts the sampling of an idle group. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
      responses:
        "200":
          description: The samples.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupLag"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/copy/groups:
    get:
      operationId: listGroupCopies
      tags:
        - tools
      summary: Read the consumer groups of a topic, for a backup
      description: Sorted by name, including the groups of Kafka’s consumers. Each copy shows its group at one moment, with running records as delayed. Read the groups before the bounds of any partition, so that the backup has all that they have done. Needs `read:{topic}` and `observe`, or `read:{topic}` and `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - invalid-cursor
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/pageToken-query"
      responses:
        "200":
          description: A page of groups.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupCopyList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/copy/groups/{group}:
    put:
      operationId: restoreGroup
      tags:
        - tools
      summary: Restore a consumer group
      description: "Only for a topic with the setting `origin`. It replaces a group of that name. Restore the records first: a position beyond the end of its partition moves back to that end. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-offset
        - invalid-cursor
        - offset-trimmed
        - offset-out-of-range
        - history-lost
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - topic-restoring
        - group-config-differs
        - too-many-groups
        - upgrade-unfinished
        - invalid-config
        - partition-not-found
        - topic-not-restoring
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              mode: queue
              config:
                leaseMs: 60000
              positions:
                - partition: 0
                  nextOffset: 17
            schema:
              $ref: "#/components/schemas/GroupCopy"
      responses:
        "200":
          description: Restored.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupInfo"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster/health:
    get:
      operationId: getClusterHealth
      tags:
        - tools
      summary: Show what each broker knows about its health
      description: Asks every member for its own view, over the internal port, and has it probe its links. `report` is omitted if a broker does not respond, so its health is unknown. With broken links, the call can take 25 seconds. `synod doctor` compares and explains the views. Needs `observe`.
      responses:
        "200":
          description: One entry per member.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ClusterHealth"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster/events:
    get:
      operationId: followCluster
      tags:
        - tools
      summary: Follow what happens in the cluster, as server-sent events
      description: Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`, `ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever the state changes. It covers only the topics that the caller may see, and also works without a majority. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a `watch` frame. Needs credentials, but no particular grant.
      x-problems:
        - no-leader
      parameters:
        - schema:
            type: string
            maxLength: 1024
            description: The last id received, to continue after it.
          required: false
          description: The last id received, to continue after it.
          name: after
          in: query
        - $ref: "#/components/parameters/ticket-query"
        - schema:
            type: string
            description: The last id received. Overrides `after`.
          required: false
          description: The last id received. Overrides `after`.
          name: last-event-id
          in: header
      responses:
        "200":
          description: The events.
          content:
            text/event-stream:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Problem"
  /v1/brokers/{broker}/kill:
    post:
      operationId: killBroker
      tags:
        - tools
      summary: Kill a broker of a development cluster
      description: Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under `synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field `dev`. Needs `operate`.
      x-problems:
        - not-found
      parameters:
        - schema:
            type: string
            pattern: ^\d{1,5}$
            description: The id of a broker.
            example: "1"
          required: true
          description: The id of a broker.
          name: broker
          in: path
      responses:
        "202":
          description: The broker is about to be killed.
        default:
          $ref: "#/components/responses/Problem"
  /livez:
    get:
      operationId: getLive
      summary: Check whether the broker is alive
      description: The liveness probe. A slow or isolated broker still counts as alive.
      tags:
        - management
      security: []
      responses:
        "200":
          description: The check passed.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "503":
          description: The check failed. See `reason`.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          $ref: "#/components/responses/Problem"
  /readyz:
    get:
      operationId: getReady
      summary: Check whether the broker accepts requests
      description: The readiness probe. It passes if the broker has recovered, has reached a controller, and is not shutting down. It still passes without a majority, because reads continue. On a port that several processes share, it passes only if all of them are ready.
      tags:
        - management
      security: []
      responses:
        "200":
          description: The check passed.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "503":
          description: The check failed. See `reason`.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          $ref: "#/components/responses/Problem"
  /writez:
    get:
      operationId: getWritable
      summary: Check whether the broker can store records
      description: The probe for load balancers. It passes if the broker is ready, has working links to a majority whose disks respond, and reaches a disk that is not full. A single partition may still lack its own majority.
      tags:
        - management
      security: []
      responses:
        "200":
          description: The check passed.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "503":
          description: The check failed. See `reason`.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          $ref: "#/components/responses/Problem"
  /startupz:
    get:
      operationId: getStarted
      summary: Check whether the broker has started
      description: The startup probe. It fails while the broker recovers its data from disk, which can take a while.
      tags:
        - management
      security: []
      responses:
        "200":
          description: The check passed.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "503":
          description: The check failed. See `reason`.
          headers:
            Synod-Cluster:
              $ref: "#/components/headers/Synod-Cluster"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          $ref: "#/components/responses/Problem"
  /metrics:
    get:
      operationId: getMetrics
      tags:
        - management
      summary: Show metrics in the Prometheus text format
      description: Returns the counters, gauges and histograms of this broker only. A port that several processes share has no metrics. Needs `observe`.
      x-problems:
        - not-found
      responses:
        "200":
          description: The metrics.
          content:
            text/plain:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Problem"
  /v1/rates:
    get:
      operationId: getRates
      tags:
        - tools
      summary: Show the records stored per second in the last minutes
      description: Counts only the topics that the caller may see. Every replica keeps the history of its partition in memory, so the history survives as long as one replica keeps running. Needs credentials, but no particular grant.
      parameters:
        - schema:
            type: string
            enum:
              - broker
              - topic
            default: broker
            description: "`broker`: one series per broker, with the records that it stored as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active topics."
          required: false
          description: "`broker`: one series per broker, with the records that it stored as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active topics."
          name: by
          in: query
        - schema:
            type: string
            pattern: ^[\w.-]{1,249}(,[\w.-]{1,249}){0,99}$
            description: "Count only these topics: up to 100 names, separated by commas. Unknown names are ignored."
            example: orders,payments
          required: false
          description: "Count only these topics: up to 100 names, separated by commas. Unknown names are ignored."
          name: topics
          in: query
        - schema:
            type: string
            description: "How far back the series reach, rounded up to minutes. Default: `15m`."
            pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
            example: 5m
          required: false
          description: "How far back the series reach, rounded up to minutes. Default: `15m`."
          name: window
          in: query
      responses:
        "200":
          description: The rates.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Rates"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/histogram:
    get:
      operationId: getHistogram
      tags:
        - tools
      summary: Count the records of a topic over time
      description: Counts the retained records by the time at which they were appended. The counts are exact, and come from the index without reading any record. An empty range has no buckets. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - no-leader
        - no-quorum
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            maxLength: 40
            format: date-time
            description: "The start of the range. Default: the time of the first record, rounded down to a round bucket length."
            example: 2026-01-31T12:00:00Z
          required: false
          description: "The start of the range. Default: the time of the first record, rounded down to a round bucket length."
          name: from
          in: query
        - schema:
            type: string
            maxLength: 40
            format: date-time
            description: "The exclusive end of the range. Default: just after the last record."
            example: 2026-01-31T13:00:00Z
          required: false
          description: "The exclusive end of the range. Default: just after the last record."
          name: to
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: The maximum number of buckets. It is lowered if buckets times partitions would exceed 10,000.
          required: false
          description: The maximum number of buckets. It is lowered if buckets times partitions would exceed 10,000.
          name: buckets
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: Count only this partition.
          required: false
          description: Count only this partition.
          name: partition
          in: query
      responses:
        "200":
          description: The counts.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Histogram"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/refusals:
    get:
      operationId: getTopicRefusals
      tags:
        - tools
      summary: Count the writes that the schema of a topic has refused
      description: Each broker counts in memory, from the time when it started. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
      parameters:
        - $ref: "#/components/parameters/topic-path"
      responses:
        "200":
          description: The count.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SchemaRefusals"
        default:
          $ref: "#/components/responses/Problem"
  /v1/copy/api-keys:
    get:
      operationId: listApiKeyCopies
      tags:
        - tools
      summary: Read the API keys with their hashes, for a backup
      description: Sorted by id. It includes `anonymous` if that entry was changed. The audit log records each request. The items of one page fit into one restore. Needs `admin`.
      x-problems:
        - invalid-cursor
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/pageToken-query"
      responses:
        "200":
          description: A page of API keys.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ApiKeyCopyList"
        default:
          $ref: "#/components/responses/Problem"
    post:
      operationId: restoreApiKeys
      tags:
        - tools
      summary: Restore API keys, so that their secrets work again
      description: Adds all API keys whose ids are unknown, at once. **That includes keys that were revoked after the backup.** The first API key closes an open cluster. A body can have 64 KiB. If further requests follow, create an admin key for them first. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/json:
            example:
              items:
                - id: KijqdREQEUr1
                  name: shop
                  grants:
                    - produce:orders
                  limits: {}
                  hash: n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg
            schema:
              $ref: "#/components/schemas/ApiKeyCopies"
      responses:
        "200":
          description: Restored.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RestoredApiKeys"
        default:
          $ref: "#/components/responses/Problem"
  /v1/issuers/{issuer}/check:
    post:
      operationId: checkIssuer
      tags:
        - tools
      summary: Check an issuer and the source of its keys
      description: Changes nothing. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][\w.-]{0,63}$
            description: Your name for the issuer.
            example: backend
          required: true
          description: Your name for the issuer.
          name: issuer
          in: path
      requestBody:
        required: true
        content:
          application/json:
            example:
              kind: jwt
              issuer: https://shop.example.org
              audience: synod
              jwks:
                keys:
                  - kty: OKP
                    crv: Ed25519
                    x: 2bax0aMmZg4kV2nmPa4dbOc2Jk4vIFwHBBUPpBIxLeQ
              rules:
                - claim: sub
                  grants:
                    - read:inbox.{sub}.*
            schema:
              $ref: "#/components/schemas/IssuerSpec"
      responses:
        "204":
          description: The broker has found no fault.
        default:
          $ref: "#/components/responses/Problem"
  /.well-known/oauth-protected-resource:
    get:
      operationId: getProtectedResource
      tags:
        - management
      summary: Show where OAuth clients can get a token
      description: Protected resource metadata (RFC 9728). It exists only while the cluster accepts JWTs.
      x-problems:
        - not-found
      security: []
      responses:
        "200":
          description: The metadata.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ProtectedResource"
        default:
          $ref: "#/components/responses/Problem"
  /v1/inventories:
    get:
      operationId: listInventories
      tags:
        - tools
      summary: List what the files of `synod apply` have declared
      description: For the topics that the caller may manage, and for an administrator also the API keys and issuers. Needs credentials, but no particular grant.
      x-problems:
        - invalid-cursor
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/pageToken-query"
      responses:
        "200":
          description: A page of inventories.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/InventoryList"
        default:
          $ref: "#/components/responses/Problem"
    post:
      description: Replaces the inventory with this name. One without paths is deleted. Needs `admin`.
      operationId: saveAccessInventory
      tags:
        - tools
      summary: Store which API keys and issuers a file declares
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/json:
            example:
              name: synod
              paths:
                - issuer/corp
            schema:
              $ref: "#/components/schemas/Inventory"
      responses:
        "204":
          description: Stored.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/inventories:
    post:
      description: Replaces the inventory with this name. One without paths is deleted. Needs `manage:{topic}`.
      operationId: saveTopicInventory
      tags:
        - tools
      summary: Store what a file declares for a topic
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              name: synod
              paths:
                - group/mailer
            schema:
              $ref: "#/components/schemas/Inventory"
      responses:
        "204":
          description: Stored.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/check:
    post:
      description: Changes nothing. The topic need not exist yet. Needs `manage:{topic}`.
      operationId: checkTopic
      tags:
        - tools
      summary: Check whether a topic could get these settings
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - topic-config-differs
        - too-many-partitions
        - too-many-groups
        - upgrade-unfinished
        - invalid-config
        - not-enough-brokers
        - archive-not-ready
        - archive-in-use
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              config:
                maxLagMs: 5000
            schema:
              $ref: "#/components/schemas/TopicSpec"
      responses:
        "204":
          description: The broker has found no fault.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/check-webhook:
    post:
      description: Changes nothing. The topic need not exist yet. Needs `read:{topic}` and `manage:{topic}`.
      operationId: checkWebhook
      tags:
        - tools
      summary: Check the URL and the headers of a webhook
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
      parameters:
        - $ref: "#/components/parameters/topic-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              url: http://localhost:3000/orders
            schema:
              $ref: "#/components/schemas/WebhookSpec"
      responses:
        "204":
          description: The broker has found no fault.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/check-start:
    post:
      description: Changes nothing. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`.
      operationId: checkGroupStart
      tags:
        - tools
      summary: Check whether a new group could start at a position
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-offset
        - invalid-cursor
        - offset-trimmed
        - offset-out-of-range
        - history-lost
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              from: 0@0
              partitions: 3
            schema:
              $ref: "#/components/schemas/PlannedStart"
      responses:
        "204":
          description: The broker has found no fault.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/room:
    get:
      operationId: getRoom
      tags:
        - tools
      summary: Show what is left of the limits for a topic, its groups and its webhooks
      description: The topic need not exist yet. Without `manage`, the response has only `groups`. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
      responses:
        "200":
          description: What is left of each limit.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Room"
        default:
          $ref: "#/components/responses/Problem"
  /openapi.json:
    get:
      operationId: getOpenapiJson
      tags:
        - management
      summary: Show this document as JSON
      description: For tools that read JSON.
      security: []
      responses:
        "200":
          description: The document.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: {}
        default:
          $ref: "#/components/responses/Problem"
  /openapi.yaml:
    get:
      operationId: getOpenapiYaml
      tags:
        - management
      summary: Show this document as YAML
      description: For tools and people that read YAML.
      security: []
      responses:
        "200":
          description: The document.
          content:
            application/yaml:
              schema:
                type: string
        default:
          $ref: "#/components/responses/Problem"
  /asyncapi.json:
    get:
      operationId: getAsyncapiJson
      tags:
        - management
      summary: Show the AsyncAPI document of WebSocket sessions
      description: Describes the frames of `/v1/ws`.
      security: []
      responses:
        "200":
          description: The document.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: {}
        default:
          $ref: "#/components/responses/Problem"
webhooks: {}
