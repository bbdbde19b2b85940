openapi: 3.1.0
info:
  title: Synod
  version: 1.0.0
  description: A replicated, durable message log. Produce with POST, read with GET or subscribe over WebSocket. Any broker takes any request. Failures are `application/problem+json`; `code` says what went wrong, `hint` what to try next, and /problems/{code} on any broker what it means. This document is at /docs for people to read. In request bodies, an optional field that is null counts as left out, unless its description gives null a meaning.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  contact:
    name: Synod
servers:
  - url: /
    description: The broker that serves this document
security: []
tags:
  - name: topics
    description: Topics and their partitions
  - name: records
    description: Producing and reading
  - name: cluster
    description: Brokers and who controls them
  - name: operations
    description: Changes of where replicas are, which take their time
  - name: management
    description: Probes, metrics and this document
components:
  schemas:
    SubscribeFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - subscribe
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The number of a partition, from 0.
            format: int64
          minItems: 1
          maxItems: 1000
          description: All of them, later ones too, if left out.
        from:
          type: string
          minLength: 1
          maxLength: 16384
          description: Where to start, as in the query of a stream; `latest` if neither this nor a cursor is given.
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
        credit:
          $ref: "#/components/schemas/SessionCredit"
      required:
        - type
        - id
        - sid
        - topic
        - credit
      additionalProperties: false
      description: Begins a subscription; `subscribed` or `error` answers it.
    SessionCredit:
      type: object
      properties:
        records:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that may be sent.
          format: int64
        bytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes of their keys and values.
          format: int64
      required:
        - records
        - bytes
      additionalProperties: false
    CreditFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - credit
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        records:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that may be sent besides.
          format: int64
        bytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes of keys and values that may be sent besides.
          format: int64
      required:
        - type
        - sid
        - records
        - bytes
      additionalProperties: false
      description: Adds to what may be sent. Of no effect on a subscription that has ended.
    ProduceFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - produce
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        records:
          type: array
          items:
            $ref: "#/components/schemas/RecordInput"
          minItems: 1
          maxItems: 1000
        producer:
          type: object
          properties:
            id:
              type: string
              pattern: ^[\x21-\x7e]{1,64}$
            epoch:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: A higher one fences off the lower ones.
              format: int64
            seq:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Counts the producer’s records in the partition, from 0.
              format: int64
          required:
            - id
            - epoch
            - seq
          additionalProperties: false
          description: Makes sending again safe; all records go to one partition.
      required:
        - type
        - id
        - topic
        - records
      additionalProperties: false
      description: Stores records; `produced` or `error` answers it.
    RecordInput:
      type: object
      properties:
        key:
          type: string
          description: Records of one key are in one partition, in order.
        value:
          description: Any JSON; kept byte for byte.
        text:
          type: string
          description: "Instead of `value`: a text."
        base64:
          type: string
          description: "Instead of `value`: any bytes, in base64."
        headers:
          type: object
          additionalProperties:
            type: string
          description: Names in lower case.
          example:
            trace: abc
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s own time; only shown.
          example: 2026-01-31T12:00:00.000Z
      additionalProperties: false
      description: At most one of value, text and base64; with none of them it is a tombstone. A field that is null counts as left out, except for `value` when neither text nor base64 is given.
    SeekFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - seek
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        from:
          type: string
          minLength: 1
          maxLength: 16384
          description: Where to start, as in the query of a stream; `latest` if neither this nor a cursor is given.
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: Goes on at another place, in a new epoch, with the credit that is left.
    UnsubscribeFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - unsubscribe
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: Ends a subscription; `end` answers it.
    PingFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - ping
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
      required:
        - type
      additionalProperties: false
      description: Asks for a `pong`; browsers cannot send pings of the protocol.
    WelcomeFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - welcome
        session:
          type: string
          description: Names this socket in the broker’s log.
        broker:
          type: string
        heartbeatMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How often a `heartbeat` comes.
          format: int64
        limits:
          type: object
          properties:
            subscriptions:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Subscriptions at the same time.
              format: int64
            frameBytes:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: The largest frame that the client may send.
              format: int64
            serverFrameBytes:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: The largest frame that the broker sends. The client has to accept this size.
              format: int64
            recordBytes:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Key, value and headers of one record.
              format: int64
          required:
            - subscriptions
            - frameBytes
            - serverFrameBytes
            - recordBytes
          additionalProperties: false
      required:
        - type
        - session
        - broker
        - heartbeatMs
        - limits
      additionalProperties: false
      description: The first frame.
    SubscribedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - subscribed
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Begins at 0 and grows when the subscription begins anew at another place.
          format: int64
        positions:
          type: array
          items:
            $ref: "#/components/schemas/SessionPosition"
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - type
        - id
        - sid
        - epoch
        - positions
        - cursor
      additionalProperties: false
      description: "The start is fixed: records come from these positions."
    SessionPosition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        nextOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offset of the next record.
          format: int64
      required:
        - partition
        - nextOffset
      additionalProperties: false
    RecordsFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - records
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Begins at 0 and grows when the subscription begins anew at another place.
          format: int64
        records:
          type: array
          items:
            $ref: "#/components/schemas/Record"
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - type
        - sid
        - epoch
        - records
        - cursor
      additionalProperties: false
      description: Records of one partition in the order of their offsets, none skipped or repeated in an epoch.
    Record:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of a record in its partition, from 0, without gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s own time if it gave one, else when the record was appended.
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        value:
          description: The value, if it was produced as JSON.
        text:
          type: string
          description: The value, if it is a text.
        base64:
          type: string
          description: The value, if it is neither.
        contentType:
          type: string
          description: As the producer named it.
        headers:
          type: object
          additionalProperties:
            type: string
          description: Names in lower case.
          example:
            trace: abc
      required:
        - topic
        - partition
        - offset
        - timestamp
      description: A tombstone has none of value, text and base64.
    ProducedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - produced
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        results:
          type: array
          items:
            $ref: "#/components/schemas/Receipt"
      required:
        - type
        - id
        - results
      additionalProperties: false
      description: All records are durable on a majority; receipts in their order.
    Receipt:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Left out for a duplicate so old that its place is no longer remembered.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The time that readers see.
          example: 2026-01-31T12:00:00.000Z
        duplicate:
          type: boolean
          description: Stored already by an earlier try.
      required:
        - topic
        - partition
        - timestamp
        - duplicate
    HeartbeatFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - heartbeat
        subs:
          type: array
          items:
            $ref: "#/components/schemas/SubscriptionState"
      required:
        - type
        - subs
      additionalProperties: false
      description: Says that the broker lives, and where each subscription is.
    SubscriptionState:
      type: object
      properties:
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset not yet readable when last read, summed over its partitions.
          format: int64
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that are known and not yet sent.
          format: int64
        creditLeft:
          type: object
          properties:
            records:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Records that may still be sent.
              format: int64
            bytes:
              type: integer
              format: int64
              description: "Below 0 after a record that was larger than what was left: grants pay for it first."
          required:
            - records
            - bytes
          additionalProperties: false
      required:
        - sid
        - highWatermark
        - lag
        - creditLeft
      additionalProperties: false
    ResetFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - reset
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Begins at 0 and grows when the subscription begins anew at another place.
          format: int64
        reason:
          type: string
          enum:
            - offset-trimmed
        lost:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that were trimmed before they were sent.
          format: int64
        resumeFrom:
          type: array
          items:
            $ref: "#/components/schemas/SessionPosition"
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - type
        - sid
        - epoch
        - reason
        - lost
        - resumeFrom
        - cursor
      additionalProperties: false
      description: "What came next is gone: a new epoch begins at the first record that is there."
    EndFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - end
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: The subscription has ended as asked; no frame of it follows.
    GoawayFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - goaway
        closeInMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: When the broker closes the socket.
          format: int64
      required:
        - type
        - closeInMs
      additionalProperties: false
      description: "The broker stops: go on with the cursors on another one."
    ErrorFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - error
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for a subscription of this socket.
          example: a
        problem:
          $ref: "#/components/schemas/Problem"
      required:
        - type
        - problem
      additionalProperties: false
      description: "With `id`: that request failed. With `sid`: that subscription has ended, all others go on."
    Problem:
      type: object
      properties:
        type:
          type: string
          description: An address that stands for the code.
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
          description: What went wrong this time; names the offending value.
        instance:
          type: string
          description: The path of the request.
        code:
          $ref: "#/components/schemas/ErrorCode"
        retryable:
          type: boolean
          description: Sending the same request again may succeed and does no harm.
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
          description: The same as in the header Request-Id.
        retryAfterMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: When trying again may help.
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
            required:
              - pointer
              - code
              - detail
          description: Each fault of a body, with a JSON pointer to its place.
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
      description: What went wrong (RFC 9457). Further members give facts, such as `highWatermark`.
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
        - origin-not-allowed
        - producer-fenced
        - topic-not-found
        - partition-not-found
        - not-found
        - offset-trimmed
        - topic-deleted
        - method-not-allowed
        - not-acceptable
        - request-timeout
        - unsupported-media-type
        - upgrade-required
        - headers-too-large
        - topic-config-differs
        - sequence-gap
        - topic-closed
        - not-a-replica
        - reassignment-in-progress
        - would-lose-quorum
        - operation-ended
        - upgrade-unfinished
        - offset-mismatch
        - etag-mismatch
        - offset-out-of-range
        - record-too-large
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
        - draining
        - internal
        - outcome-unknown
        - replica-behind
        - replica-damaged
        - partial-append
      description: What went wrong, for programs.
    PongFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - pong
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
      required:
        - type
      additionalProperties: false
    BinaryProduceFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - produce
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: The client’s own name for this request; the answer has it too.
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        records:
          type: array
          items:
            $ref: "#/components/schemas/BinaryRecordInput"
          minItems: 1
          maxItems: 1000
        producer:
          type: object
          properties:
            id:
              type: string
              pattern: ^[\x21-\x7e]{1,64}$
            epoch:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: A higher one fences off the lower ones.
              format: int64
            seq:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Counts the producer’s records in the partition, from 0.
              format: int64
          required:
            - id
            - epoch
            - seq
          additionalProperties: false
          description: Makes sending again safe; all records go to one partition.
      required:
        - type
        - id
        - topic
        - records
      additionalProperties: false
      description: "`produce` in synod.v1.bin."
    BinaryRecordInput:
      type: object
      properties:
        key:
          type: string
          description: Records of one key are in one partition, in order.
        headers:
          type: object
          additionalProperties:
            type: string
          description: Names in lower case.
          example:
            trace: abc
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s own time; only shown.
          example: 2026-01-31T12:00:00.000Z
        form:
          type: string
          enum:
            - json
            - text
            - bytes
          description: What the value is; bytes if left out.
        size:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes of the value, which follows the header; a tombstone has none.
          format: int64
      additionalProperties: false
      description: A record whose value follows the header.
    BinaryRecordsFrame:
      allOf:
        - $ref: "#/components/schemas/RecordsFrame"
        - type: object
          properties:
            records:
              type: array
              items:
                $ref: "#/components/schemas/BinaryRecord"
          additionalProperties: false
      description: "`records` in synod.v1.bin."
    BinaryRecord:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of a record in its partition, from 0, without gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s own time if it gave one, else when the record was appended.
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        contentType:
          type: string
          description: As the producer named it.
        headers:
          type: object
          additionalProperties:
            type: string
          description: Names in lower case.
          example:
            trace: abc
        form:
          type: string
          enum:
            - json
            - text
            - bytes
          description: What the value is; bytes if left out.
        size:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes of the value, which follows the header; a tombstone has none.
          format: int64
      required:
        - topic
        - partition
        - offset
        - timestamp
      additionalProperties: false
      description: A record whose value follows the header.
    TopicList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/TopicSummary"
        nextPageToken:
          type: string
          description: Send it as pageToken for the next page; left out on the last.
      required:
        - items
    TopicSummary:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        id:
          type: string
        partitionCount:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: How many partitions it has.
          format: int64
        replicationFactor:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: How many brokers hold each partition.
          format: int64
        config:
          $ref: "#/components/schemas/TopicConfig"
        createdAt:
          type: string
          format: date-time
          description: When the topic was created.
          example: 2026-01-31T12:00:00.000Z
      required:
        - name
        - id
        - partitionCount
        - replicationFactor
        - config
        - createdAt
    TopicConfig:
      type: object
      properties:
        retentionMs:
          type:
            - integer
            - "null"
          minimum: 1000
          maximum: 9007199254740991
          description: "The age at which records are trimmed. null: never."
          format: int64
        retentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition at which its oldest records are trimmed. null: never."
          format: int64
        cleanup:
          type: string
          enum:
            - delete
            - none
          description: "`none` turns retention off: only an explicit trim removes records."
        onFull:
          type: string
          enum:
            - trim
            - reject
          description: Whether a partition that has reached retentionBytes trims its oldest records, or rejects new ones with `topic-full`.
        recordBytesMax:
          type: integer
          minimum: 1
          maximum: 1048576
          description: "The largest record: key, value and headers together."
          format: int64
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
        closed:
          type: boolean
          description: A closed topic takes no more records.
      required:
        - retentionMs
        - retentionBytes
        - cleanup
        - onFull
        - recordBytesMax
        - maxLagMs
        - maxLagSlots
        - minInSync
        - dedupWindowMs
        - dedupWindowCount
        - closed
    Topic:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        id:
          type: string
          description: A topic that is deleted and made anew has another id.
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
      required:
        - name
        - id
        - partitions
        - config
        - createdAt
    Partition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        leader:
          type: string
          description: The broker that leads; left out while there is none.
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
          description: Those that are within MaxLag; left out when not known.
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is still there.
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
      required:
        - partition
        - replicas
    TopicSpec:
      type: object
      properties:
        partitions:
          type: integer
          minimum: 1
          maximum: 1000
          description: How many partitions; 1 if left out.
          format: int64
        replicationFactor:
          type: integer
          minimum: 1
          maximum: 7
          description: How many brokers hold each partition; 3 if left out, or all brokers if fewer.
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
          description: "The age at which records are trimmed. null: never."
          format: int64
        retentionBytes:
          type:
            - integer
            - "null"
          minimum: 1048576
          maximum: 9007199254740991
          description: "The size of a partition at which its oldest records are trimmed. null: never."
          format: int64
        cleanup:
          type: string
          enum:
            - delete
            - none
          description: "`none` turns retention off: only an explicit trim removes records."
        onFull:
          type: string
          enum:
            - trim
            - reject
          description: Whether a partition that has reached retentionBytes trims its oldest records, or rejects new ones with `topic-full`.
        recordBytesMax:
          type: integer
          minimum: 1
          maximum: 1048576
          description: "The largest record: key, value and headers together."
          format: int64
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
        closed:
          type: boolean
          description: A closed topic takes no more records.
      additionalProperties: false
      description: The settings to set; what is left out stays as it is, or has its default in a new topic.
    TopicChange:
      type: object
      properties:
        partitions:
          type: integer
          minimum: 1
          maximum: 1000
          description: The new number of partitions, never fewer than now. Keys move, and retries from before are not recognised.
          format: int64
        config:
          $ref: "#/components/schemas/TopicConfigChange"
      additionalProperties: false
    BatchReceipt:
      type: object
      properties:
        results:
          type: array
          items:
            $ref: "#/components/schemas/Receipt"
      required:
        - results
    Batch:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/RecordInput"
          minItems: 1
          maxItems: 1000
      required:
        - records
      additionalProperties: false
    Page:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/Record"
        nextOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Where the next page begins.
          format: int64
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is not yet readable; left out of a page that never changes.
          format: int64
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is still there; left out of a page that never changes.
          format: int64
        upToDate:
          type: boolean
          description: There was nothing more to read.
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - records
        - nextOffset
        - upToDate
        - cursor
    TopicPage:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/Record"
        upToDate:
          type: boolean
          description: There was nothing more to read in any partition.
        cursor:
          type: string
          description: "The place where this read ended: go on with `from=cursor:…`. At most 8 KiB."
      required:
        - records
        - upToDate
        - cursor
    Offsets:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        earliest:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is still there.
          format: int64
        latest:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offset that the next record gets.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offset that `at` means; left out without `at`.
          format: int64
      required:
        - topic
        - partition
        - earliest
        - latest
    Paxos:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        answeredBy:
          type: string
          description: The broker whose view this is.
          example: "1"
        ballot:
          type: string
          description: The ballot in force.
        leader:
          type: string
          description: Left out while there is none.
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
    Replica:
      type: object
      properties:
        broker:
          type: string
          description: The broker that holds it.
          example: "1"
        acceptedSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The last slot that it accepted.
          format: int64
        lagMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How far it is behind.
          format: int64
        lagSlots:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The same in entries.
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
    LeaderMove:
      type: object
      properties:
        broker:
          type: string
          pattern: ^[1-9]\d{0,4}$
          description: The broker that is to lead; it holds a replica.
          example: "2"
      required:
        - broker
      additionalProperties: false
    Operation:
      type: object
      properties:
        id:
          type: string
          description: The operation’s id.
          example: op7
        kind:
          type: string
          enum:
            - move-replicas
            - drain-broker
            - remove-broker
            - repair-broker
            - replace-store
            - unsafe-recover
          description: What is done.
        state:
          type: string
          enum:
            - running
            - done
            - failed
            - cancelled
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        replicas:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: The replicas that the partition is to have, the preferred leader first.
        broker:
          type: string
          description: The broker whose replicas go to others, whose store is replaced, or that goes on alone.
          example: "1"
        store:
          type: string
          description: The store that is given the votes of the one that was lost, or that goes on alone.
        stepsDone:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How far it is.
          format: int64
        stepsTotal:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Of how many steps: replicas of a broker, or phases of a move."
          format: int64
        startedAt:
          type: string
          format: date-time
          description: When it was asked for.
          example: 2026-01-31T12:00:00.000Z
        endedAt:
          type: string
          format: date-time
          description: Left out while it runs.
          example: 2026-01-31T12:00:00.000Z
        problem:
          type: string
          description: Why it failed, was cancelled or waits; of unsafe-recover who did it, and what may be lost.
      required:
        - id
        - kind
        - state
        - stepsDone
        - stepsTotal
        - startedAt
    Replicas:
      type: object
      properties:
        brokers:
          type: array
          items:
            type: string
            pattern: ^\d{1,5}$
            description: The id of a broker.
            example: "1"
          minItems: 1
          maxItems: 7
          description: The brokers that are to hold the partition, the preferred leader first.
      required:
        - brokers
      additionalProperties: false
    Trimmed:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The number of a partition, from 0.
          format: int64
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is still there.
          format: int64
      required:
        - topic
        - partition
        - logStart
    Trim:
      type: object
      properties:
        beforeOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is still to be shown; at most the high watermark.
          format: int64
      required:
        - beforeOffset
      additionalProperties: false
    Cluster:
      type: object
      properties:
        id:
          type: string
          description: The cluster’s id.
        controller:
          type: string
          description: Who leads the metadata; left out while nobody does.
          example: "1"
        broker:
          type: string
          description: Who answers.
          example: "1"
        version:
          type: string
          description: The version of who answers.
        brokerCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Brokers of the cluster.
          format: int64
        aliveCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Those that are alive.
          format: int64
        fencedBrokers:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: Brokers that are reachable but excluded from voting. `GET /v1/brokers` gives the reasons.
      required:
        - id
        - broker
        - version
        - brokerCount
        - aliveCount
        - fencedBrokers
    BrokerList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Broker"
      required:
        - items
    Broker:
      type: object
      properties:
        id:
          type: string
          description: The broker’s id.
          example: "1"
        url:
          type: string
          description: Where clients reach it.
        state:
          type: string
          enum:
            - alive
            - draining
            - dead
            - fenced
          description: "`fenced`: reachable, but excluded from voting because its store lost data or was replaced."
        reason:
          type: string
          description: Why it is fenced.
        pendingStore:
          type: string
          description: The store that waits to take over the votes of the lost one.
        membership:
          type: string
          enum:
            - active
            - draining
          description: A broker that is drained gets no new replicas.
        version:
          type: string
        failureDomain:
          type: string
          description: Replicas of one partition avoid the same one.
        leaderCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that it leads.
          format: int64
        replicaCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that it holds.
          format: int64
        diskFreeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Only known of the broker that answers.
          format: int64
        disk:
          type: string
          enum:
            - ok
            - full
            - stalled
          description: Whether its disk accepts writes. Left out for a dead broker.
        lag:
          type: object
          properties:
            slots:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: In entries of a log.
              format: int64
            ms:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: In time.
              format: int64
          required:
            - slots
            - ms
          description: How far its replica that is furthest behind is behind, of the partitions that the broker that answers leads. Left out when it leads none that this one holds.
      required:
        - id
        - url
        - state
        - membership
        - version
        - failureDomain
        - leaderCount
        - replicaCount
    OperationList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Operation"
          description: The newest first.
      required:
        - items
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
          description: Why not.
        clockWarning:
          type: string
          description: "From `/readyz`: what is, or recently was, wrong with the broker’s clock."
      required:
        - status
  parameters: {}
paths:
  /v1/topics:
    get:
      operationId: listTopics
      tags:
        - topics
      summary: List topics in the order of their names
      description: Without the live state of their partitions.
      parameters:
        - schema:
            type: string
            maxLength: 249
            description: Only names that begin so.
          required: false
          description: Only names that begin so.
          name: prefix
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: How many at most.
          required: false
          description: How many at most.
          name: limit
          in: query
        - schema:
            type: string
            maxLength: 400
            description: The nextPageToken of the page before.
          required: false
          description: The nextPageToken of the page before.
          name: pageToken
          in: query
      responses:
        "200":
          description: A page of topics.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TopicList"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}:
    put:
      operationId: createTopic
      tags:
        - topics
      summary: Create a topic
      description: Does nothing if the topic exists and is as the body says; what the body leaves out is not compared.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
      requestBody:
        required: false
        content:
          application/json:
            example:
              partitions: 3
              config:
                retentionMs: 86400000
            schema:
              $ref: "#/components/schemas/TopicSpec"
      responses:
        "200":
          description: It was there already, as asked.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: For If-Match; changes with every change.
              required: true
              description: For If-Match; changes with every change.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Topic"
        "201":
          description: Created.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: For If-Match; changes with every change.
              required: true
              description: For If-Match; changes with every change.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Topic"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`topic-config-differs`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`invalid-config`, `not-enough-brokers`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: getTopic
      tags:
        - topics
      summary: Show a topic with the live state of its partitions
      description: Leaders, high watermarks and sizes are asked of the leaders; what nobody told in time is left out. That the topic exists is what this broker knows, unless `linearizable` asks for more.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: whether the topic exists, and its settings, are not older than any answer that anybody got before this request. A majority is asked first."
          required: false
          description: "true: whether the topic exists, and its settings, are not older than any answer that anybody got before this request. A majority is asked first."
          name: linearizable
          in: query
      responses:
        "200":
          description: The topic.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: For If-Match; changes with every change.
              required: true
              description: For If-Match; changes with every change.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Topic"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    patch:
      operationId: alterTopic
      tags:
        - topics
      summary: Change a topic’s settings or give it more partitions
      description: "A merge patch: what is left out stays. `null` is a value of those settings that allow it."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            description: Only if the topic still has this ETag.
            example: '"12"'
          required: false
          description: Only if the topic still has this ETag.
          name: if-match
          in: header
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            example:
              config:
                retentionMs: 604800000
            schema:
              $ref: "#/components/schemas/TopicChange"
      responses:
        "200":
          description: Changed.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: For If-Match; changes with every change.
              required: true
              description: For If-Match; changes with every change.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Topic"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "412":
          description: "`etag-mismatch`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`invalid-config`, `not-enough-brokers`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: deleteTopic
      tags:
        - topics
      summary: Delete a topic and its records
      description: There is no way back. A topic of the same name that is created later is another one.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            description: Only if the topic still has this ETag.
            example: '"12"'
          required: false
          description: Only if the topic still has this ETag.
          name: if-match
          in: header
      responses:
        "204":
          description: Deleted. Its data leaves every disk soon after.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "412":
          description: "`etag-mismatch`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/records:
    post:
      operationId: produceRecord
      tags:
        - records
      summary: "Append one record: the body is the value"
      description: Any bytes of any content type; the type is kept with the record. A body with a JSON type must be valid JSON. A JSON object or array without a type is stored as JSON too. Further headers `Record-Header-<name>` are kept as the record’s headers. Answered when a majority has the record on disk.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            description: Records of one key are in one partition, in order, as long as the topic has as many partitions.
          required: false
          description: Records of one key are in one partition, in order, as long as the topic has as many partitions.
          name: key
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: The partition; if left out, the key or the turn decides.
          required: false
          description: The partition; if left out, the key or the turn decides.
          name: partition
          in: query
        - schema:
            type: string
            enum:
              - majority
              - all
            default: majority
            description: "all: wait for every replica that is in sync, too."
          required: false
          description: "all: wait for every replica that is in sync, too."
          name: acks
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          required: false
          description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          name: idempotency-key
          in: header
        - schema:
            type: string
            description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          required: false
          description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          name: producer-id
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: A higher one fences lower ones off.
          required: false
          description: A higher one fences lower ones off.
          name: producer-epoch
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: Counts the producer’s records in one partition, from 0.
          required: false
          description: Counts the producer’s records in one partition, from 0.
          name: producer-seq
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: The offset that the first record must get.
          required: false
          description: The offset that the first record must get.
          name: expected-offset
          in: header
        - schema:
            type: string
            format: date-time
            description: The producer’s own time; only shown.
          required: false
          description: The producer’s own time; only shown.
          name: record-timestamp
          in: header
      requestBody:
        description: The value.
        required: true
        content:
          application/octet-stream:
            example: hello
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: Stored already, by an earlier try.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Synod-Leader:
              schema:
                type: string
                description: The broker that leads the partition.
              required: false
              description: The broker that leads the partition.
            Idempotency-Replayed:
              schema:
                type: string
                description: "true: an earlier request with this key was stored."
              required: false
              description: "true: an earlier request with this key was stored."
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Receipt"
        "201":
          description: Stored.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Synod-Leader:
              schema:
                type: string
                description: The broker that leads the partition.
              required: false
              description: The broker that leads the partition.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Receipt"
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`, `producer-fenced`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`sequence-gap`, `topic-closed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "412":
          description: "`offset-mismatch`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`record-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`idempotency-key-reused`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `not-enough-in-sync`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "507":
          description: "`topic-full`, `disk-full`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    get:
      operationId: readTopic
      tags:
        - records
      summary: Read a page of records of all partitions
      description: Partitions take turns from page to page, with no order between them. The next page begins at the cursor of this one.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
            example: earliest
          required: false
          description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
          name: from
          in: query
        - schema:
            type: string
            maxLength: 8192
            description: The cursor of the page before, instead of `from`.
          required: false
          description: The cursor of the page before, instead of `from`.
          name: cursor
          in: query
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: How many records at most.
          required: false
          description: How many records at most.
          name: limit
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 4194304
            default: 1048576
            description: How many bytes of records at most, but at least one record.
          required: false
          description: How many bytes of records at most, but at least one record.
          name: maxBytes
          in: query
        - schema:
            type: string
            pattern: ^[0-9]+(ms|s)?$
            description: "How long to wait for a record when there is none: 20s or 500ms; a plain number counts seconds. At most 60s."
            example: 20s
          required: false
          description: "How long to wait for a record when there is none: 20s or 500ms; a plain number counts seconds. At most 60s."
          name: wait
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
      responses:
        "200":
          description: The page; it may be empty.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TopicPage"
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/batches:
    post:
      operationId: produceBatch
      tags:
        - records
      summary: Append up to 1,000 records
      description: "Records for one partition are stored together or not at all. If some partitions stored their part and others did not, the answer is a problem `partial-append` with `results`: a receipt or a problem for each record."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            enum:
              - majority
              - all
            default: majority
            description: "all: wait for every replica that is in sync, too."
          required: false
          description: "all: wait for every replica that is in sync, too."
          name: acks
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          required: false
          description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          name: idempotency-key
          in: header
        - schema:
            type: string
            description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          required: false
          description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          name: producer-id
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: A higher one fences lower ones off.
          required: false
          description: A higher one fences lower ones off.
          name: producer-epoch
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: Counts the producer’s records in one partition, from 0.
          required: false
          description: Counts the producer’s records in one partition, from 0.
          name: producer-seq
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: The offset that the first record must get.
          required: false
          description: The offset that the first record must get.
          name: expected-offset
          in: header
      requestBody:
        required: true
        content:
          application/json:
            example:
              records:
                - key: ada
                  value:
                    amount: 12
                - text: hello
                - base64: AAEC
            schema:
              $ref: "#/components/schemas/Batch"
      responses:
        "200":
          description: Stored already, by an earlier try.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Synod-Leader:
              schema:
                type: string
                description: The broker that leads the partition.
              required: false
              description: The broker that leads the partition.
            Idempotency-Replayed:
              schema:
                type: string
                description: "true: an earlier request with this key was stored."
              required: false
              description: "true: an earlier request with this key was stored."
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        "201":
          description: Stored.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Synod-Leader:
              schema:
                type: string
                description: The broker that leads the partition.
              required: false
              description: The broker that leads the partition.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`, `producer-fenced`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`sequence-gap`, `topic-closed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "412":
          description: "`offset-mismatch`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`record-too-large`, `batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`idempotency-key-reused`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `not-enough-in-sync`, `partial-append`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "507":
          description: "`topic-full`, `disk-full`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/ingest:
    post:
      operationId: ingestRecords
      tags:
        - records
      summary: Append records without an end, one a line
      description: 'Each line of the body is a record as in a batch; blank lines are skipped. Each line of the answer is the receipt of the record whose turn it is, sent when a majority has it on disk. The last line is `{"end":true,"accepted":n}` or `{"problem":{…}}` with `accepted`, the number of receipts, and `line`, the first line without one; after a problem the connection breaks. A problem before the first receipt is the whole response, with its own status. Read the receipts while you send: when neither side takes what the other has to say, the broker stops reading. Producer-Seq and Expected-Offset count on over the lines, which then go to one partition. With an Idempotency-Key the whole may be sent again from its first line: lines that are stored are answered with their receipts, further ones are stored, and a line that is another one than before ends it with `idempotency-key-reused`.'
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            enum:
              - majority
              - all
            default: majority
            description: "all: wait for every replica that is in sync, too."
          required: false
          description: "all: wait for every replica that is in sync, too."
          name: acks
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "true"
            description: "false: answer only at the end, with the last line or with a problem and its status. For clients and proxies that cannot read while they send."
          required: false
          description: "false: answer only at the end, with the last line or with a problem and its status. For clients and proxies that cannot read while they send."
          name: receipts
          in: query
        - schema:
            type: string
            description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          required: false
          description: "Makes sending the same request again safe for 10 minutes (the topic’s dedupWindowMs), unless the topic gets more partitions in between. The key of an ingest has no time limit: a partition remembers its last 10,000 producers and ingest keys."
          name: idempotency-key
          in: header
        - schema:
            type: string
            description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          required: false
          description: "With Producer-Epoch and Producer-Seq: the same for a sequence of records."
          name: producer-id
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: A higher one fences lower ones off.
          required: false
          description: A higher one fences lower ones off.
          name: producer-epoch
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: Counts the producer’s records in one partition, from 0.
          required: false
          description: Counts the producer’s records in one partition, from 0.
          name: producer-seq
          in: header
        - schema:
            type: integer
            format: int64
            minimum: 0
            description: The offset that the first record must get.
          required: false
          description: The offset that the first record must get.
          name: expected-offset
          in: header
      requestBody:
        description: Records as lines of JSON, each a RecordInput.
        required: true
        content:
          application/x-ndjson:
            schema:
              type: string
              example: |
                {"key":"ada","value":{"amount":12}}
                {"text":"hello"}
      responses:
        "200":
          description: Receipts as lines of JSON, and a last line.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/x-ndjson:
              schema:
                type: string
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`, `producer-fenced`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`sequence-gap`, `topic-closed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "412":
          description: "`offset-mismatch`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`record-too-large`, `batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`idempotency-key-reused`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `not-enough-in-sync`, `partial-append`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "507":
          description: "`topic-full`, `disk-full`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/records:
    get:
      operationId: readPage
      tags:
        - records
      summary: Read a page of records
      description: "Only records that a majority has are shown. Reading begins where you say and nowhere else: a place that was trimmed or is not there yet is an error."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
            example: earliest
          required: false
          description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
          name: from
          in: query
        - schema:
            type: string
            maxLength: 8200
            description: "Where to end, in the forms of `from`: the page stops before that record. If both ends are offsets and the page is whole, it has an ETag and leaves out the high watermark. If one end is a cursor, which names the topic’s id, it is also `immutable`."
            example: "100"
          required: false
          description: "Where to end, in the forms of `from`: the page stops before that record. If both ends are offsets and the page is whole, it has an ETag and leaves out the high watermark. If one end is a cursor, which names the topic’s id, it is also `immutable`."
          name: until
          in: query
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: How many records at most.
          required: false
          description: How many records at most.
          name: limit
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 4194304
            default: 1048576
            description: How many bytes of records at most, but at least one record.
          required: false
          description: How many bytes of records at most, but at least one record.
          name: maxBytes
          in: query
        - schema:
            type: string
            pattern: ^[0-9]+(ms|s)?$
            description: "How long to wait for a record when there is none: 20s or 500ms; a plain number counts seconds. At most 60s."
            example: 20s
          required: false
          description: "How long to wait for a record when there is none: 20s or 500ms; a plain number counts seconds. At most 60s."
          name: wait
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
        - schema:
            type: string
            description: The ETag of an answer that is held already.
          required: false
          description: The ETag of an answer that is held already.
          name: if-none-match
          in: header
      responses:
        "200":
          description: The page; it may be empty.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: Of an answer that never changes.
              required: false
              description: Of an answer that never changes.
            Cache-Control:
              schema:
                type: string
              required: false
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Page"
        "304":
          description: The client holds the answer already.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: Of an answer that never changes.
              required: false
              description: Of an answer that never changes.
            Cache-Control:
              schema:
                type: string
              required: false
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/records/{offset}:
    get:
      operationId: readRecord
      tags:
        - records
      summary: Read the value of one record as it was produced
      description: With the content type that the producer named. The record’s headers come as `Record-Header-<name>`.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 9007199254740991
            description: The number of a record.
            example: 0
          required: true
          description: The number of a record.
          name: offset
          in: path
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
        - schema:
            type: string
            description: The ETag of an answer that is held already.
          required: false
          description: The ETag of an answer that is held already.
          name: if-none-match
          in: header
      responses:
        "200":
          description: The value.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: Of an answer that never changes.
              required: false
              description: Of an answer that never changes.
            Cache-Control:
              schema:
                type: string
              required: false
            Record-Offset:
              schema:
                type: string
              required: true
            Record-Partition:
              schema:
                type: string
              required: true
            Record-Timestamp:
              schema:
                type: string
              required: true
            Record-Key:
              schema:
                type: string
                description: Percent-encoded.
              required: false
              description: Percent-encoded.
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "204":
          description: "The record is a tombstone: it has no value."
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
        "304":
          description: The client holds the answer already.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            ETag:
              schema:
                type: string
                description: Of an answer that never changes.
              required: false
              description: Of an answer that never changes.
            Cache-Control:
              schema:
                type: string
              required: false
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/stream:
    get:
      operationId: streamTopic
      tags:
        - records
      summary: Read records as they arrive, one JSON object a line
      description: 'NDJSON of `Record`. A blank line comes every 15 seconds in which no record did: skip it. A stream that fails after it began sends a line `{"problem": …}` and breaks the connection.'
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
            example: earliest
          required: false
          description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
          name: from
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "true"
            description: "false: end at what is readable now, and begin at the earliest record unless `from` says otherwise."
          required: false
          description: "false: end at what is readable now, and begin at the earliest record unless `from` says otherwise."
          name: follow
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: Only this partition.
          required: false
          description: Only this partition.
          name: partition
          in: query
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
      responses:
        "200":
          description: The records.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/x-ndjson:
              schema:
                type: string
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/events:
    get:
      operationId: followEvents
      tags:
        - records
      summary: Read records as they arrive, as server-sent events
      description: "For EventSource: each event is one `Record` as JSON, its id the cursor after it. Nothing is skipped or repeated when the browser connects again. A comment comes every 15 seconds. If the records at the cursor are gone, an event `reset` gives the `reason` and, after a trim, how many were `lost`; the first record that is left follows. A failure ends the stream with an event `problem`. If `Accept` names `text/event-stream`, a transient failure or a missing topic is reported that way from the start, with status 200: any other status would stop an EventSource for good."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
            example: earliest
          required: false
          description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
          name: from
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: Only this partition.
          required: false
          description: Only this partition.
          name: partition
          in: query
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: string
            maxLength: 8192
            description: The same as the header Last-Event-ID, as EventSource polyfills send it. The header wins.
          required: false
          description: The same as the header Last-Event-ID, as EventSource polyfills send it. The header wins.
          name: lastEventId
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
        - schema:
            type: string
            description: The id of the last event that was seen; counts instead of `from`.
          required: false
          description: The id of the last event that was seen; counts instead of `from`.
          name: last-event-id
          in: header
      responses:
        "200":
          description: The events.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            text/event-stream:
              schema:
                type: string
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/subscribe:
    get:
      operationId: subscribeTopic
      tags:
        - records
      summary: "Subscribe over WebSocket: each text frame is one record as JSON"
      description: A plain GET is answered 426. The broker reads no faster than the subscriber takes; one that takes nothing for two minutes is cut off. A subscription that fails later ends with a frame of one problem.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
            example: earliest
          required: false
          description: An offset (one partition only), 0@17,1@12 (partition@next offset; the others from the earliest), earliest, latest, -N (the last N of each partition), time:RFC3339 (the first appended at or after) or cursor:… (where another read of the topic ended).
          name: from
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: Only this partition.
          required: false
          description: Only this partition.
          name: partition
          in: query
        - schema:
            type: string
            enum:
              - local
              - leader
              - linearizable
            default: local
            description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          required: false
          description: "How fresh the read must be. local: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than MaxLag. leader: the leader of the partition serves the read. linearizable: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
          name: consistency
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            description: Frames are arrays of up to so many records.
          required: false
          description: Frames are arrays of up to so many records.
          name: batch
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1024
            maximum: 8388608
            description: "The largest frame to send. A record that does not fit comes as a reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch it from."
          required: false
          description: "The largest frame to send. A record that does not fit comes as a reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch it from."
          name: maxBytes
          in: query
        - schema:
            type: string
            enum:
              - only
            description: "only: frames are the values alone."
          required: false
          description: "only: frames are the values alone."
          name: values
          in: query
        - schema:
            type: string
            description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
            example: 0@17
          required: false
          description: "Records that the answer must know of, as receipts tell them: partition@offset, with commas. Whatever was written is so read on any broker."
          name: read-after
          in: header
      responses:
        "101":
          description: The connection speaks WebSocket from here on.
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`, `offset-trimmed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "426":
          description: "`upgrade-required`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`, `replica-damaged`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/ws:
    get:
      operationId: openSession
      tags:
        - records
      summary: "Open a WebSocket session: many subscriptions and produces on one socket"
      description: A plain GET is answered 426. `GET /asyncapi.json` describes the frames; the subprotocol is `synod.v1.json`, the default, or `synod.v1.bin`.
      responses:
        "101":
          description: The connection speaks WebSocket from here on.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`, `origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "426":
          description: "`upgrade-required`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`overloaded`, `draining`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/offsets:
    get:
      operationId: getOffsets
      tags:
        - topics
      summary: Show the first and the next offset of a partition, and what a position means
      description: "Both ends move: what is true now may not be a moment later. Any replica answers with what it knows to be committed, unless `linearizable` asks for more."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
        - schema:
            type: string
            maxLength: 8200
            description: earliest, latest, an offset, -N for the last N records, time:RFC3339 for the first appended at or after, or cursor:… for where a read ended.
            example: time:2026-01-31T12:00:00Z
          required: false
          description: earliest, latest, an offset, -N for the last N records, time:RFC3339 for the first appended at or after, or cursor:… for where a read ended.
          name: at
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: the ends are not older than any answer that anybody got before this request. A majority is asked first."
          required: false
          description: "true: the ends are not older than any answer that anybody got before this request. A majority is asked first."
          name: linearizable
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          required: false
          description: "true: answer 307 with the address of the broker that leads all that the request is about, if there is one."
          name: redirect
          in: query
      responses:
        "200":
          description: The offsets.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Offsets"
        "307":
          description: Another broker leads all that the request is about.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: The same request there.
              required: true
              description: The same request there.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `invalid-offset`, `invalid-cursor`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`replica-behind`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/paxos:
    get:
      operationId: getPaxos
      tags:
        - topics
      summary: Show how a partition decides, live
      description: As its leader sees it, or as the broker that answers does when the leader cannot be asked.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
      responses:
        "200":
          description: The state of its Paxos group.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Paxos"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/leader:
    post:
      operationId: moveLeader
      tags:
        - topics
      summary: Let another replica of a partition lead
      description: Answered when the leader has begun to hand over, which takes some milliseconds; requests wait meanwhile and do not fail. Does nothing if the broker leads already. It is a 503 while the broker is not in sync or about to stop.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
      requestBody:
        required: true
        content:
          application/json:
            example:
              broker: "2"
            schema:
              $ref: "#/components/schemas/LeaderMove"
      responses:
        "202":
          description: It has begun.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LeaderMove"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`not-a-replica`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`not-enough-in-sync`, `overloaded`, `no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/replicas:
    put:
      operationId: moveReplicas
      tags:
        - operations
      summary: Move a partition to other brokers
      description: The new ones copy it first, without a vote; then they take over at once, and the old ones free their data. Reading and producing go on. The same brokers in another order only change who leads by preference.
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
      requestBody:
        required: true
        content:
          application/json:
            example:
              brokers:
                - "2"
                - "3"
            schema:
              $ref: "#/components/schemas/Replicas"
      responses:
        "202":
          description: It has begun; look at it there.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: Where the operation is.
                example: /v1/operations/op7
              required: true
              description: Where the operation is.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`reassignment-in-progress`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`invalid-config`, `not-enough-brokers`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/topics/{topic}/partitions/{partition}/trim:
    post:
      operationId: trimPartition
      tags:
        - topics
      summary: Let the oldest records of a partition go
      description: "No reader is shown a record below the offset any more, on any broker; offsets keep their meaning. The offset is rounded down to where a batch begins. The space comes back in the background, as far as the log has been marked: each trim marks its end."
      parameters:
        - schema:
            type: string
            pattern: ^[A-Za-z0-9][A-Za-z0-9._-]{0,248}$
            description: The name of a topic.
            example: orders
          required: true
          description: The name of a topic.
          name: topic
          in: path
        - schema:
            type: integer
            format: int32
            minimum: 0
            maximum: 99999
            description: The number of a partition.
            example: 0
          required: true
          description: The number of a partition.
          name: partition
          in: path
      requestBody:
        required: true
        content:
          application/json:
            example:
              beforeOffset: 17
            schema:
              $ref: "#/components/schemas/Trim"
      responses:
        "200":
          description: It is so.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Trimmed"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`, `malformed-json`, `unknown-field`, `invalid-field`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`topic-not-found`, `partition-not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "410":
          description: "`topic-deleted`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "413":
          description: "`batch-too-large`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "415":
          description: "`unsupported-media-type`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "416":
          description: "`offset-out-of-range`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`not-enough-in-sync`, `overloaded`, `draining`, `replica-damaged`, `no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/cluster:
    get:
      operationId: getCluster
      tags:
        - cluster
      summary: Show the cluster and who controls it
      description: As far as the broker that answers knows.
      responses:
        "200":
          description: The cluster.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/brokers:
    get:
      operationId: listBrokers
      tags:
        - cluster
      summary: List the brokers
      description: Every member, in the order of their ids; one that was removed is none any more.
      responses:
        "200":
          description: The brokers.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BrokerList"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/brokers/{broker}:
    get:
      operationId: getBroker
      tags:
        - cluster
      summary: Show a broker
      description: One of the list of brokers.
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
        "200":
          description: The broker.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Broker"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: removeBroker
      tags:
        - operations
      summary: Remove a broker from the cluster
      description: "All that it holds moves to others first; then it stops by itself. One that is gone for good needs `force`: partitions then go on from their other replicas, with fewer of them where no other broker is left, and only while a majority of each is alive."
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
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            description: The broker is gone for good.
          required: false
          description: The broker is gone for good.
          name: force
          in: query
      responses:
        "202":
          description: It has begun; look at it there.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: Where the operation is.
                example: /v1/operations/op7
              required: true
              description: Where the operation is.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`reassignment-in-progress`, `would-lose-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`not-enough-brokers`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/brokers/{broker}/drain:
    post:
      operationId: drainBroker
      tags:
        - operations
      summary: Move everything off a broker
      description: It stays a member, gets no new replicas, and can be stopped for good or taken back. Refused while other brokers could not hold what it holds.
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
          description: It has begun; look at it there.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
            Location:
              schema:
                type: string
                description: Where the operation is.
                example: /v1/operations/op7
              required: true
              description: Where the operation is.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`reassignment-in-progress`, `would-lose-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "422":
          description: "`not-enough-brokers`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
    delete:
      operationId: undrainBroker
      tags:
        - operations
      summary: Take a drained broker back
      description: New replicas may be placed on it again. Does nothing if it is not drained.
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
        "204":
          description: It may hold replicas again.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`reassignment-in-progress`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/operations:
    get:
      operationId: listOperations
      tags:
        - operations
      summary: List long changes, those that run and the last ones that ended
      description: The newest first, as far as the broker that answers knows.
      parameters:
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 2000
            default: 100
            description: How many at most.
          required: false
          description: How many at most.
          name: limit
          in: query
      responses:
        "200":
          description: The operations.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OperationList"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/operations/{operation}:
    get:
      operationId: getOperation
      tags:
        - operations
      summary: Show how far a long change is
      description: The last thousand that ended are remembered.
      parameters:
        - schema:
            type: string
            pattern: ^op\d{1,10}$
            description: The id of an operation.
            example: op7
          required: true
          description: The id of an operation.
          name: operation
          in: path
      responses:
        "200":
          description: The operation.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /v1/operations/{operation}/cancel:
    post:
      operationId: cancelOperation
      tags:
        - operations
      summary: Call a long change off
      description: "What has moved stays where it is. The move of a partition whose new replicas are about to vote is turned round: it is cancelled when the replicas of before vote again. A broker that was drained or removed may get replicas again."
      parameters:
        - schema:
            type: string
            pattern: ^op\d{1,10}$
            description: The id of an operation.
            example: op7
          required: true
          description: The id of an operation.
          name: operation
          in: path
      responses:
        "200":
          description: As it is now.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "404":
          description: "`not-found`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "409":
          description: "`operation-ended`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: "`no-leader`, `no-quorum`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "504":
          description: "`outcome-unknown`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /livez:
    get:
      operationId: getLive
      tags:
        - management
      summary: Whether the broker is alive
      description: "For whoever restarts what is dead: a broker that is slow or alone is alive."
      responses:
        "200":
          description: Yes.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: No; the reason says why.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /readyz:
    get:
      operationId: getReady
      tags:
        - management
      summary: Whether the broker takes requests
      description: "It has recovered and heard from a controller, and it is not about to stop. Losing the majority does not count: reads go on."
      responses:
        "200":
          description: Yes.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: No; the reason says why.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /startupz:
    get:
      operationId: getStarted
      tags:
        - management
      summary: Whether the broker has started
      description: Until then it recovers what is on its disk, which may take a while.
      responses:
        "200":
          description: Yes.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "503":
          description: No; the reason says why.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Health"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /metrics:
    get:
      operationId: getMetrics
      tags:
        - management
      summary: Show metrics in the text format of Prometheus
      description: Counters, gauges and histograms of this broker alone.
      responses:
        "200":
          description: The metrics.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            text/plain:
              schema:
                type: string
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /openapi.json:
    get:
      operationId: getOpenapiJson
      tags:
        - management
      summary: Show this document as JSON
      description: For tools that read JSON.
      responses:
        "200":
          description: The document.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: {}
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /openapi.yaml:
    get:
      operationId: getOpenapiYaml
      tags:
        - management
      summary: Show this document as YAML
      description: For tools and people that read YAML.
      responses:
        "200":
          description: The document.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/yaml:
              schema:
                type: string
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
  /asyncapi.json:
    get:
      operationId: getAsyncapiJson
      tags:
        - management
      summary: Show the AsyncAPI document of WebSocket sessions
      description: The frames of `/v1/ws`.
      responses:
        "200":
          description: The document.
          headers:
            Request-Id:
              schema:
                type: string
                description: Names this request in the broker’s log.
              required: true
              description: Names this request in the broker’s log.
            Synod-Broker:
              schema:
                type: string
                description: The broker that answered.
              required: true
              description: The broker that answered.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: {}
        "400":
          description: "`malformed-request`, `unknown-parameter`, `invalid-parameter`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        "403":
          description: "`origin-not-allowed`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
        default:
          description: "Any other problem: `request-timeout`, `headers-too-large`, `overloaded`, `draining`, `internal`"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
webhooks: {}
