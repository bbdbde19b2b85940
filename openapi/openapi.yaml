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
  - name: topics
    description: Topics and their partitions
  - name: records
    description: Producing and reading
  - name: values
    description: The latest value of each key
  - name: transactions
    description: Writes to several topics, all or nothing
  - name: schedules
    description: Records for later
  - name: groups
    description: "Consumer groups: workers that share the records of a topic"
  - name: webhooks
    description: Records that the brokers send to a URL
  - name: cluster
    description: The cluster and its brokers
  - name: operations
    description: Long-running changes to replica placement
  - name: access
    description: API keys, tokens, and the identity of the caller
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The partition number, starting at 0.
            format: int64
          minItems: 1
          maxItems: 1000
          description: "Default: all partitions, including those added later."
        from:
          type: string
          minLength: 1
          maxLength: 16384
          description: "Where to start, as in the query of a stream. Default: the cursor, `earliest` for a new group or with `until`, or else `latest`."
        until:
          type: string
          minLength: 1
          maxLength: 16384
          description: Where to end (exclusive), as in the query of a stream. A seek keeps it.
        cursor:
          type: string
          description: The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
        selection:
          $ref: "#/components/schemas/Selection"
        credit:
          $ref: "#/components/schemas/SessionCredit"
        group:
          $ref: "#/components/schemas/SessionGroup"
      required:
        - type
        - id
        - sid
        - topic
        - credit
      additionalProperties: false
      description: Starts a subscription. The response is `subscribed` or `error`.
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
    SessionGroup:
      type: object
      properties:
        name:
          type: string
          pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
          description: The name of a consumer group, with at most 255 bytes.
          example: mailer
        mode:
          $ref: "#/components/schemas/GroupMode"
        member:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$
          description: The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.
          example: worker-1
        id:
          type: string
          maxLength: 100
          description: "When reconnecting: the `groupId` of `subscribed`. The group is then never created."
        ack:
          type: string
          enum:
            - manual
            - auto
          description: "With `auto`, a record is acknowledged as soon as the client has received it. Default: manual."
      required:
        - name
      additionalProperties: false
      description: Shares the records with the other subscribers of this group. Excludes `cursor` and `partitions`.
    GroupMode:
      type: string
      enum:
        - ordered
        - queue
      description: "`ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time."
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
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        records:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Additional records that the broker may send.
          format: int64
        bytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Additional bytes of keys and values that the broker may send.
          format: int64
      required:
        - type
        - sid
        - records
        - bytes
      additionalProperties: false
      description: Adds credit to a subscription. Ignored if the subscription has ended.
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
          description: A request id that the client chooses. The response repeats it.
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        records:
          type: array
          items:
            $ref: "#/components/schemas/RecordInput"
          minItems: 1
          maxItems: 1000
        acks:
          type: string
          enum:
            - majority
            - all
          default: majority
          description: "`all` waits for every in-sync replica, in addition to a majority."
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
              description: A higher epoch fences all lower ones.
              format: int64
            seq:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Counts the producer’s records in the partition, from 0.
              format: int64
            gaps:
              type: boolean
              description: "`seq` numbers the whole frame, may skip numbers, and continues across epochs."
          required:
            - id
            - epoch
            - seq
          additionalProperties: false
          description: Makes retries safe. Without `gaps`, all records must go to one partition.
      required:
        - type
        - id
        - topic
        - records
      additionalProperties: false
      description: Stores records. The response is `produced` or `error`.
    RecordInput:
      type: object
      properties:
        key:
          type: string
          description: Records with the same key stay in one partition, in order.
        keyBase64:
          type: string
          description: "Instead of `key`: any bytes, in base64."
        value:
          description: Any JSON; kept byte for byte.
        text:
          type: string
          description: "Instead of `value`: a string."
        base64:
          type: string
          description: "Instead of `value`: any bytes, in base64."
        contentType:
          type: string
          description: Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: More headers, with values of any bytes in base64.
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        priority:
          type: integer
          minimum: 0
          maximum: 99999
          description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp. Readers see it, but the broker does not use it.
          example: 2026-01-31T12:00:00.000Z
        expectedKeyOffset:
          type: integer
          minimum: -2
          maximum: 9007199254740991
          description: Store the batch only if the latest record of this key has this offset; -1 if the key must have no value; -2 if it must not have a tombstone either. All records of the batch must go to one partition. It needs `keyIndex`, and an ingest rejects it.
          format: int64
        ifMatch:
          type: string
          description: Like `expectedKeyOffset`, with the ETag of the key’s value. Unlike an offset, it never matches another record after a recovery or a restore.
      additionalProperties: false
      description: Set at most one of `value`, `text` and `base64`. A record with none of them is a tombstone. A null field counts as omitted, except for `value` when neither `text` nor `base64` is set.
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        from:
          type: string
          minLength: 1
          maxLength: 16384
          description: "Where to start, as in the query of a stream. Default: the cursor, `earliest` for a new group or with `until`, or else `latest`."
        cursor:
          type: string
          description: The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: Moves a subscription to another position. It starts a new epoch and keeps its remaining credit.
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        rest:
          type: string
          enum:
            - released
          description: "Queue mode: the work on the unacknowledged records never began, so the attempt does not count."
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: Ends a subscription. The response is `end`.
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
          description: A request id that the client chooses. The response repeats it.
      required:
        - type
      additionalProperties: false
      description: Requests a `pong`. For browsers, which cannot send WebSocket pings.
    AckFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - ack
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        positions:
          type: array
          items:
            $ref: "#/components/schemas/AckPosition"
          maxItems: 1000
          description: "Ordered mode: commits all records below these positions."
        failed:
          type: array
          items:
            $ref: "#/components/schemas/AckFailure"
          maxItems: 1000
          description: Records to retry. In ordered mode, this commits all earlier records and ends the fence.
        delivery:
          type: string
          description: "Queue mode: the delivery of the records. Default: those that this subscription holds."
        done:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: "Queue mode: records that were processed."
        released:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: Like `failed`, but no attempt is counted.
        delayMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: "How long released records wait. Default: 1000."
          format: int64
        holdGroup:
          type: boolean
          description: "Queues only: no worker gets any record until the released ones are due, as after a 429 from an API."
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Ordered mode: the fence of the `released` record."
          format: int64
        extend:
          type: boolean
          description: "Restarts the lease of the remaining records. Ordered mode: of the partitions in `revoking`."
      required:
        - type
        - sid
      additionalProperties: false
      description: Reports progress to a group. With an `id`, the response is `acked` or `error`.
    AckPosition:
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
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Ordered mode: the fence from `assigned`. Without it, only records that were sent since then count."
          format: int64
      required:
        - partition
        - nextOffset
      additionalProperties: false
    AckFailure:
      type: object
      properties:
        record:
          type: string
          pattern: ^(\d{1,5})@(\d{1,15})$
          description: A record, as partition@offset.
          example: 0@17
        delayMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: "The time until the next attempt. Default: the group’s backoff."
          format: int64
        reason:
          type: string
          description: Shown to operators. The broker keeps the first 200 bytes.
        park:
          type: boolean
          description: "Another attempt cannot help: park the record at once."
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Ordered mode: the fence from `assigned`. Without it, only records that were sent since then count."
          format: int64
      required:
        - record
      additionalProperties: false
    ReleaseFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - release
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/ReleasedPartition"
          maxItems: 1000
      required:
        - type
        - sid
        - partitions
      additionalProperties: false
      description: Gives partitions back to an ordered group. `revoked` follows.
    ReleasedPartition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
      required:
        - partition
      additionalProperties: false
    DrainFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - drain
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
      required:
        - type
        - sid
      additionalProperties: false
      description: The worker is stopping. It gets no more records, and all its partitions get `revoking`.
    PauseFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - pause
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        partitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The partition number, starting at 0.
            format: int64
          maxItems: 1000
      required:
        - type
        - sid
        - partitions
      additionalProperties: false
      description: "Ordered mode: names all partitions of which the member wants no records for now."
    AuthFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - auth
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        token:
          type: string
          minLength: 1
          maxLength: 32768
          description: An API key, a token or a JWT.
      required:
        - type
        - id
        - token
      additionalProperties: false
      description: Gives the session its credentials, or renews them for the same principal. The response is `authenticated` or `error`. If the handshake had no credentials and the cluster needs some, this must be the first frame.
    WatchFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - watch
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        feed:
          type: string
          enum:
            - cluster
            - paxos
            - topics
          description: The feed to watch.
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
        slot:
          type: integer
          minimum: 1
          maximum: 999999999999999
          description: Asks the `paxos` feed for the path of this slot, such as the `Record-Slot` of a receipt.
        pattern:
          type: string
          maxLength: 250
          description: "For the feed `topics`: a name, or a prefix and `*`, as in a grant."
          example: orders-*
        after:
          type: string
          maxLength: 1024
          description: The `cursor` of an earlier `events` frame, to continue after it.
      required:
        - type
        - id
        - sid
        - feed
      additionalProperties: false
      description: Starts a subscription to a feed of events. `topic` and `partition` are for the feeds of one partition. The response is the first `events` frame, or `error`. It needs no credit, and `unsubscribe` ends it.
    WelcomeFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - welcome
        session:
          type: string
          description: Identifies this session in the broker’s log.
        broker:
          type: string
        heartbeatMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The interval between `heartbeat` frames.
          format: int64
        limits:
          type: object
          properties:
            subscriptions:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: The maximum number of concurrent subscriptions.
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
              description: "The largest record: key, value and headers together."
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
      description: The first frame. A session that needs credentials gets it after its `auth`.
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Starts at 0 and increases whenever a seek or reset moves the subscription.
          format: int64
        positions:
          type: array
          items:
            $ref: "#/components/schemas/SessionPosition"
        cursor:
          type: string
          description: The position after this frame. Omitted only for a group.
        until:
          type: string
          description: The `until` of the request as a cursor, or `tombstone`. Continue with it, so that `latest` or an age does not move.
        olderMayExist:
          type: boolean
          description: True if `from=-N` with a selection stopped searching before it had N matches in each partition. Read older ones with `order=newest`.
        mode:
          $ref: "#/components/schemas/GroupMode"
        member:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$
          description: The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.
          example: worker-1
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Groups only: the lease. Reconnect if no frame arrives for half of it."
          format: int64
        timeoutMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Groups only: how long one attempt may take, if there is a limit."
          format: int64
        groupId:
          type: string
          description: "Groups only: changes if the group is deleted and created again."
        topicId:
          type: string
          description: The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.
      required:
        - type
        - id
        - sid
        - epoch
        - positions
      additionalProperties: false
      description: The subscription has started. Records follow from these positions.
    SessionPosition:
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
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Starts at 0 and increases whenever a seek or reset moves the subscription.
          format: int64
        records:
          type: array
          items:
            $ref: "#/components/schemas/SessionRecord"
        position:
          $ref: "#/components/schemas/SessionPosition"
        cursor:
          type: string
          description: The position after this frame. Omitted only for a group.
        source:
          type: string
          description: Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
        delivery:
          type: string
          description: An opaque token for records that were leased together. At most 200 characters.
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Queue mode: what is left of the delivery’s lease."
          format: int64
      required:
        - type
        - sid
        - epoch
        - records
      additionalProperties: false
      description: Records of one partition. Without a group, they are in offset order, and none is skipped or repeated within an epoch. A frame without records moves the cursor over a gap, or over records that do not match. If the frame ends with such a range, `position` says where that ends.
    SessionRecord:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp, or else the time of the append.
          example: 2026-01-31T12:00:00.000Z
        appendedAt:
          type: string
          format: date-time
          description: "Only with `order=newest`: the time of the append, if `timestamp` is another."
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        keyBase64:
          type: string
          description: Replaces `key` if the key is not UTF-8.
        value:
          description: The value, if it was produced as JSON.
        text:
          type: string
          description: The value, if it is text.
        base64:
          type: string
          description: The value, if it is binary.
        contentType:
          type: string
          description: The content type that the producer sent.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: The headers whose values are not UTF-8, in base64.
        attempt:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Counts the attempts to process this record, starting at 1.
          format: int64
        term:
          type: string
          description: The term in which the record was written. With the partition and the offset, it names this record and no other. Omitted if it equals the id of the topic.
      required:
        - topic
        - partition
        - offset
        - timestamp
      description: A record. In a group, it has an `attempt`.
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
          description: A request id that the client chooses. The response repeats it.
        results:
          type: array
          items:
            $ref: "#/components/schemas/Receipt"
      required:
        - type
        - id
        - results
      additionalProperties: false
      description: All records are durable on a majority. The receipts are in record order.
    Receipt:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Omitted for a duplicate whose offset the broker no longer remembers.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The timestamp that readers see.
          example: 2026-01-31T12:00:00.000Z
        duplicate:
          type: boolean
          description: An earlier attempt was already stored.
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
      description: Shows that the broker is alive, and reports the progress of each subscription.
    SubscriptionState:
      type: object
      properties:
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The sum of its partitions’ high watermarks, as of their last read.
          format: int64
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that are known and not yet sent.
          format: int64
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Groups only: the lease. Reconnect if no frame arrives for half of it."
          format: int64
        timeoutMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Groups only: how long one attempt may take, if there is a limit."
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
              description: Negative after a record that exceeded the remaining credit. Later grants repay that first.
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
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Starts at 0 and increases whenever a seek or reset moves the subscription.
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
          description: The position after this frame. Omitted only for a group.
      required:
        - type
        - sid
        - epoch
        - reason
        - lost
        - resumeFrom
      additionalProperties: false
      description: The next records were trimmed. The subscription continues at the earliest remaining record.
    CompleteFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - complete
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        epoch:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Starts at 0 and increases whenever a seek or reset moves the subscription.
          format: int64
        end:
          $ref: "#/components/schemas/EndReason"
        cursor:
          type: string
          description: The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
      required:
        - type
        - sid
        - epoch
        - end
        - cursor
      additionalProperties: false
      description: "The subscription has sent everything. It stays until `unsubscribe`: it can seek, and continues if a closed topic is reopened."
    EndReason:
      type: string
      enum:
        - until
        - closed
      description: "The reader has got everything: all records before its `until`, or all records of a `closed` topic."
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
      required:
        - type
        - id
        - sid
      additionalProperties: false
      description: The subscription has ended as requested. No more frames follow for it.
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
          description: The time until the broker closes the socket.
          format: int64
      required:
        - type
        - closeInMs
      additionalProperties: false
      description: The broker is shutting down. Resume from your cursors on another broker.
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
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        problem:
          $ref: "#/components/schemas/Problem"
      required:
        - type
        - problem
      additionalProperties: false
      description: "With `id`: that request failed. With `sid`: that subscription has ended, and all others continue."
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
          description: A request id that the client chooses. The response repeats it.
      required:
        - type
      additionalProperties: false
    AckedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - acked
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        lost:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          description: Records that the client no longer held, or whose lease could not be extended.
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The new lease, if it was extended.
          format: int64
        paused:
          type: boolean
          description: "Queue mode, after `extend`: the group is paused or held, so release the records that you have not begun."
      required:
        - type
        - id
        - sid
        - lost
      additionalProperties: false
      description: The ack is durable on a majority.
    AssignedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - assigned
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/PartitionAssignment"
      required:
        - type
        - sid
        - partitions
      additionalProperties: false
      description: The member now also owns these partitions. With an unchanged fence, this cancels `revoking`.
    PartitionAssignment:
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
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
        source:
          type: string
          description: Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
        attempt:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Counts the attempts to process this record, starting at 1.
          format: int64
      required:
        - partition
        - nextOffset
        - fence
        - source
        - attempt
      additionalProperties: false
    RevokingFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - revoking
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/PartitionClaim"
        inMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time until the member loses them anyway.
          format: int64
      required:
        - type
        - sid
        - partitions
        - inMs
      additionalProperties: false
      description: No more records of these partitions follow. Finish, commit, and send `release`.
    PartitionClaim:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
      required:
        - partition
        - fence
      additionalProperties: false
    RevokedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - revoked
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/PartitionClaim"
        reason:
          type: string
          enum:
            - released
            - lease
            - unconfirmed
            - seek
            - failed
            - fenced
      required:
        - type
        - sid
        - partitions
        - reason
      additionalProperties: false
      description: The member no longer owns these partitions. Stop working on their records.
    AuthenticatedFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - authenticated
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        principal:
          type: string
          description: Identifies the caller.
          example: api-key:KijqdREQEUr1
        expiresInMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time until the credentials expire. Omitted if they never do.
          format: int64
      required:
        - type
        - id
        - principal
      additionalProperties: false
      description: The session now uses the credentials of `auth`.
    ExpiringFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - expiring
        inMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time until the credentials expire.
          format: int64
      required:
        - type
        - inMs
      additionalProperties: false
      description: The credentials expire soon. Send `auth` with new ones, or the session will be closed.
    EventsFrame:
      type: object
      properties:
        type:
          type: string
          enum:
            - events
        id:
          type: string
          minLength: 1
          maxLength: 64
          description: A request id that the client chooses. The response repeats it.
        sid:
          type: string
          minLength: 1
          maxLength: 64
          description: A subscription id that the client chooses. It must be unique within the session.
          example: a
        events:
          type: array
          items:
            $ref: "#/components/schemas/FeedEvent"
        cursor:
          type: string
          description: The position after these events. Omitted if more follow at once, and by the feeds `paxos` and `topics`.
      required:
        - type
        - sid
        - events
      additionalProperties: false
      description: Events of a feed. The first such frame has the `id` of the `watch` frame.
    FeedEvent:
      type: object
      properties:
        type:
          type: string
          description: Selects the schema of the event. Ignore types that you do not know.
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
      required:
        - type
        - time
      additionalProperties: {}
      description: An event of a feed. Its type determines its other fields.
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
          description: A request id that the client chooses. The response repeats it.
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        records:
          type: array
          items:
            $ref: "#/components/schemas/BinaryRecordInput"
          minItems: 1
          maxItems: 1000
        acks:
          type: string
          enum:
            - majority
            - all
          default: majority
          description: "`all` waits for every in-sync replica, in addition to a majority."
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
              description: A higher epoch fences all lower ones.
              format: int64
            seq:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Counts the producer’s records in the partition, from 0.
              format: int64
            gaps:
              type: boolean
              description: "`seq` numbers the whole frame, may skip numbers, and continues across epochs."
          required:
            - id
            - epoch
            - seq
          additionalProperties: false
          description: Makes retries safe. Without `gaps`, all records must go to one partition.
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
          description: Records with the same key stay in one partition, in order.
        keyBase64:
          type: string
          description: "Instead of `key`: any bytes, in base64."
        contentType:
          type: string
          description: Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: More headers, with values of any bytes in base64.
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        priority:
          type: integer
          minimum: 0
          maximum: 99999
          description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp. Readers see it, but the broker does not use it.
          example: 2026-01-31T12:00:00.000Z
        expectedKeyOffset:
          type: integer
          minimum: -2
          maximum: 9007199254740991
          description: Store the batch only if the latest record of this key has this offset; -1 if the key must have no value; -2 if it must not have a tombstone either. All records of the batch must go to one partition. It needs `keyIndex`, and an ingest rejects it.
          format: int64
        ifMatch:
          type: string
          description: Like `expectedKeyOffset`, with the ETag of the key’s value. Unlike an offset, it never matches another record after a recovery or a restore.
        form:
          type: string
          enum:
            - json
            - text
            - bytes
          description: "The kind of the value. Default: bytes."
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
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp, or else the time of the append.
          example: 2026-01-31T12:00:00.000Z
        appendedAt:
          type: string
          format: date-time
          description: The time of the append, which a time in `from` uses, if `timestamp` is another. Not sent to groups.
        key:
          type: string
        keyBase64:
          type: string
          description: Replaces `key` if the key is not UTF-8.
        contentType:
          type: string
          description: The content type that the producer sent.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: The headers whose values are not UTF-8, in base64.
        attempt:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Counts the attempts to process this record, starting at 1.
          format: int64
        term:
          type: string
          description: The term in which the record was written. With the partition and the offset, it names this record and no other. Omitted if it equals the id of the topic.
        form:
          type: string
          enum:
            - json
            - text
            - bytes
          description: "The kind of the value. Default: bytes."
        size:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes of the value, which follows the header; a tombstone has none.
          format: int64
        headerList:
          type: array
          items:
            $ref: "#/components/schemas/ListedHeader"
          description: All headers in their order, if a name is repeated. Not sent to groups.
      required:
        - topic
        - partition
        - offset
        - timestamp
      additionalProperties: false
      description: A record whose value follows the header.
    ListedHeader:
      type: object
      properties:
        name:
          type: string
        base64:
          type:
            - string
            - "null"
      required:
        - name
        - base64
    SnapshotEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - snapshot
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
        broker:
          type: string
          description: The broker whose view this is.
          example: "1"
        reset:
          type: boolean
          description: The recent history follows, and replaces all events that you have.
        controller:
          type: string
          description: The leader of the metadata. Omitted while there is none.
          example: "1"
        majority:
          type: boolean
          description: Whether this broker reaches a majority of the voters of the metadata.
        brokers:
          type: array
          items:
            $ref: "#/components/schemas/SnapshotBroker"
        topicCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of topics that the caller may see.
          format: int64
        partitionCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of their partitions.
          format: int64
        copies:
          type: array
          items:
            $ref: "#/components/schemas/SnapshotCopies"
          description: These partitions, counted by their replicas in sync, fewest first.
        topics:
          type: array
          items:
            $ref: "#/components/schemas/SnapshotTopic"
          description: In name order. Omitted if there are more than 200 partitions.
        operations:
          type: array
          items:
            $ref: "#/components/schemas/Operation"
          description: The running operations. They need the grant `observe`.
      required:
        - type
        - time
        - broker
        - reset
        - majority
        - brokers
        - topicCount
        - partitionCount
        - copies
        - operations
      additionalProperties: false
      description: The state of the cluster. It is the first event, and is sent again whenever it changes.
    SnapshotBroker:
      type: object
      properties:
        id:
          type: string
          description: The broker’s id.
          example: "1"
        url:
          type: string
          description: The broker’s URL for clients.
        state:
          type: string
          enum:
            - alive
            - draining
            - dead
            - fenced
          description: "`fenced`: reachable, but excluded from voting because its store lost data or was replaced."
        membership:
          type: string
          enum:
            - active
            - draining
          description: A draining broker receives no new replicas.
        disk:
          type: string
          enum:
            - ok
            - full
            - stalled
          description: Whether the broker’s disk accepts writes. Omitted while its heartbeats do not arrive.
        leaderCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of partitions that the broker leads.
          format: int64
        since:
          type: string
          format: date-time
          description: When the broker entered this state, if that is known.
          example: 2026-01-31T12:00:00.000Z
        cause:
          type: string
          enum:
            - started
            - process-ended
            - silent
          description: "`started`: a new process runs. `process-ended`: its port refuses connections. `silent`: it does not respond, and may be paused or cut off."
        voter:
          type: boolean
          description: Whether the broker votes on the metadata.
        laggingCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of its replicas that lag by more than MaxLag.
          format: int64
      required:
        - id
        - url
        - state
        - membership
        - leaderCount
        - voter
        - laggingCount
    SnapshotCopies:
      type: object
      properties:
        replicaCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of replicas.
          format: int64
        inSyncCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of replicas that are in sync; 0 without a leader.
          format: int64
        inSyncNeeded:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Writes need this many replicas in sync: a majority, or `minInSync` if that is higher."
          format: int64
        partitionCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of partitions in this condition.
          format: int64
      required:
        - replicaCount
        - inSyncCount
        - inSyncNeeded
        - partitionCount
      additionalProperties: false
    SnapshotTopic:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/SnapshotPartition"
      required:
        - name
        - partitions
      additionalProperties: false
    SnapshotPartition:
      type: object
      properties:
        leader:
          type: string
          description: Omitted while the partition has no leader.
          example: "1"
        replicaCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of replicas.
          format: int64
        inSyncCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: 0 without a leader. Omitted if the leader has not reported it.
          format: int64
      required:
        - replicaCount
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
            - restore-replicas
            - rebalance
            - erase
          description: The kind of change.
        state:
          type: string
          enum:
            - running
            - done
            - failed
            - cancelled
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
        replicas:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: The target replicas, preferred leader first.
        broker:
          type: string
          description: The broker whose replicas are moved, whose store is replaced, or that ran a recovery.
          example: "1"
        store:
          type: string
          description: The store that replaces the lost store, or that ran a recovery.
        keyCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of keys that are erased.
          format: int64
        recordCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: At least this many records of these keys were erased. A change of leader can make it too low.
          format: int64
        stepsDone:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of completed steps.
          format: int64
        stepsTotal:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "The total number of steps: partitions, brokers, or the phases of a move."
          format: int64
        startedAt:
          type: string
          format: date-time
          description: When the operation was requested.
          example: 2026-01-31T12:00:00.000Z
        endedAt:
          type: string
          format: date-time
          description: Omitted while the operation is running.
          example: 2026-01-31T12:00:00.000Z
        problem:
          type: string
          description: "Why the operation failed, was cancelled or is waiting. For `unsafe-recover`: the operator, and the data that may be lost. For a finished `erase`: what it could not reach."
      required:
        - id
        - kind
        - state
        - stepsDone
        - stepsTotal
        - startedAt
    BrokerEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - broker
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
        broker:
          type: string
          description: The broker.
          example: "1"
        state:
          type: string
          enum:
            - alive
            - draining
            - dead
            - fenced
            - removed
        cause:
          type: string
          enum:
            - started
            - process-ended
            - silent
          description: "`started`: a new process runs. `process-ended`: its port refuses connections. `silent`: it does not respond, and may be paused or cut off."
      required:
        - type
        - time
        - broker
        - state
      additionalProperties: false
      description: A broker has a new state. For `dead`, the time is that of its last message.
    LeaderEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - leader
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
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
      required:
        - type
        - time
        - topic
        - partition
        - ballot
        - leader
        - reason
      additionalProperties: false
      description: A partition has elected a leader.
    ControllerEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - controller
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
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
      required:
        - type
        - time
        - ballot
        - leader
        - reason
      additionalProperties: false
      description: The brokers have elected a controller.
    ReplicaEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - replica
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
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
        broker:
          type: string
          description: The broker that holds the replica.
          example: "1"
        state:
          type: string
          enum:
            - lagging
            - in-sync
      required:
        - type
        - time
        - topic
        - partition
        - broker
        - state
      additionalProperties: false
      description: The replica of a live broker lags by more than MaxLag, or is in sync again.
    TopicEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - topic
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        change:
          type: string
          enum:
            - created
            - altered
            - deleted
        partitionCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of its partitions.
          format: int64
      required:
        - type
        - time
        - topic
        - change
        - partitionCount
      additionalProperties: false
      description: A topic was created, altered or deleted.
    OperationEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - operation
        time:
          type: string
          format: date-time
          description: When it happened.
          example: 2026-01-31T12:00:00.000Z
        operation:
          $ref: "#/components/schemas/Operation"
      required:
        - type
        - time
        - operation
      additionalProperties: false
      description: An operation has begun or ended. It needs the grant `observe`.
    PaxosEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - slot
            - election
            - catch-up
          description: "`slot`: the path of one batch of records, from its proposal until it is chosen."
        time:
          type: string
          format: date-time
          description: When it began.
          example: 2026-01-31T12:00:00.000Z
        ballot:
          type: string
          description: The ballot of the leader, or the one that won the election.
        slot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The slot of a path, or the first slot that a catch-up brought.
          format: int64
        replica:
          type: string
          description: The broker that caught up.
          example: "1"
        steps:
          type: array
          items:
            $ref: "#/components/schemas/PaxosStep"
      required:
        - type
        - time
        - ballot
        - steps
      additionalProperties: false
      description: What all replicas of a partition did for one purpose. It replaces an earlier event with the same `type`, `ballot`, `slot` and `replica`.
    PaxosStep:
      type: object
      properties:
        kind:
          type: string
          enum:
            - sent
            - received
            - syncing
            - synced
            - role
            - chosen
            - down
          description: "`sent`, `received`: the two ends of a message. `syncing`, `synced`: a write went to the disk, and became durable. `role`: the replica’s role or leader changed. `chosen`: it learned that slots are chosen. `down`: the leader was last heard from."
        atMs:
          type: number
          description: Milliseconds since the `time` of the event. No message arrives before it was sent.
        broker:
          type: string
          description: The broker at which it happened.
          example: "1"
        peer:
          type: string
          description: The broker at the other end of the message.
          example: "1"
        message:
          type: string
          enum:
            - preVote
            - preVoteGranted
            - preVoteRejected
            - prepare
            - promise
            - prepareRequest
            - acceptSync
            - accept
            - accepted
            - nack
            - learn
            - syncRequired
            - syncRequest
            - syncChunk
            - syncReset
            - resign
            - transferNow
            - repairRequest
            - repairResponse
            - repairTrimmed
          description: The protocol’s documentation explains each message.
        role:
          type: string
          enum:
            - follower
            - candidate
            - leader
            - retired
        ballot:
          type: string
          description: "`0` if there is none."
        firstSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first slot of the entries. If it is above `lastSlot`, there are no entries.
          format: int64
        lastSlot:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The last slot of the entries, or the slot that a message without entries reports.
          format: int64
        commit:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The sender knows that the log is chosen up to this slot.
          format: int64
        id:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The same for both ends of a write.
          format: int64
        inferred:
          type: boolean
          description: The broker’s own trace is gone. This end of the message is known from the other, and its time is a guess.
      required:
        - kind
        - atMs
        - broker
      additionalProperties: false
    TopicsEvent:
      type: object
      properties:
        type:
          type: string
          enum:
            - topics
        time:
          type: string
          format: date-time
          description: When the broker made the list.
          example: 2026-01-31T12:00:00.000Z
        topics:
          type: array
          items:
            type: string
          description: Their names, in order. At most 1000.
      required:
        - type
        - time
        - topics
      additionalProperties: false
      description: All topics that match the pattern and that the caller may read. It is the first event, and is sent again whenever the list changes.
    TopicList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/TopicSummary"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        totals:
          $ref: "#/components/schemas/TopicTotals"
      required:
        - items
    TopicSummary:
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
        partitionCount:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: The number of partitions.
          format: int64
        replicationFactor:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Replicas per partition.
          format: int64
        config:
          $ref: "#/components/schemas/TopicConfig"
        createdAt:
          type: string
          format: date-time
          description: When the topic was created.
          example: 2026-01-31T12:00:00.000Z
        stats:
          $ref: "#/components/schemas/TopicStats"
      required:
        - name
        - id
        - terms
        - partitionCount
        - replicationFactor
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
    TopicStats:
      type: object
      properties:
        leaders:
          type: array
          items:
            type:
              - string
              - "null"
            description: A broker.
            example: "1"
          description: The leader of each partition, or null if none is known.
        records:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of retained records.
          format: int64
        hasGaps:
          type: boolean
          description: True if `records` is only an upper bound, because of compaction, an erasure or a transaction. Otherwise omitted.
        sizeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size on disk of one replica of each partition.
          format: int64
        archivedBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size of the files in the archive. Omitted if there are none.
          format: int64
        recordsPerSecond:
          type: number
          minimum: 0
          description: Records stored per second, over the last 5 to 10 seconds.
          format: double
      required:
        - leaders
      description: Only with `stats=true`. The sums are omitted if no replica of some partition responds.
    TopicTotals:
      type: object
      properties:
        topics:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of topics.
          format: int64
        partitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of their partitions.
          format: int64
        missingPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that the sums omit, because none of their replicas responded.
          format: int64
        records:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of retained records.
          format: int64
        hasGaps:
          type: boolean
          description: True if `records` is only an upper bound, because of compaction, an erasure or a transaction. Otherwise omitted.
        sizeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size on disk of one replica of each partition.
          format: int64
        archivedBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size of the files in the archive. Omitted if there are none.
          format: int64
        recordsPerSecond:
          type: number
          minimum: 0
          description: Records stored per second, over the last 5 to 10 seconds.
          format: double
      required:
        - topics
        - partitions
        - missingPartitions
        - records
        - sizeBytes
        - recordsPerSecond
      description: Only with `stats=true`. Covers the topics of all pages.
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
    TopicChange:
      type: object
      properties:
        partitions:
          type: integer
          minimum: 1
          maximum: 1000
          description: The new number of partitions, which can only grow. Keys then map to different partitions, and retries of earlier requests are not deduplicated.
          format: int64
        config:
          $ref: "#/components/schemas/TopicConfigChange"
      additionalProperties: false
    ProduceReceipt:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Omitted for a duplicate whose offset the broker no longer remembers.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The timestamp that readers see.
          example: 2026-01-31T12:00:00.000Z
        duplicate:
          type: boolean
          description: An earlier attempt was already stored.
        schedule:
          type: string
          pattern: ^\w[\w.:@-]{0,199}$
          description: The name of a schedule.
          example: weekly
        at:
          type: string
          format: date-time
          description: When the record is due.
          example: 2026-01-31T12:00:00.000Z
      required:
        - topic
        - duplicate
      description: A stored record has `partition`, `offset` and `timestamp`. A record for later has `schedule` and `at` instead.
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
    LinesReceipt:
      type: object
      properties:
        accepted:
          type: integer
          description: The number of records that are stored.
        splitLines:
          type: integer
          description: The lines that were too long for one record. Their pieces have the header `synod-piece`, such as `2/3`.
        duplicate:
          type: boolean
          description: An earlier attempt had stored all these records.
      required:
        - accepted
        - splitLines
        - duplicate
    Transaction:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/TransactionRecord"
          maxItems: 1000
        settle:
          type: array
          items:
            $ref: "#/components/schemas/TransactionSettlement"
          maxItems: 1000
      additionalProperties: false
    TransactionRecord:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        key:
          type: string
          description: Records with the same key stay in one partition, in order.
        keyBase64:
          type: string
          description: "Instead of `key`: any bytes, in base64."
        value:
          description: Any JSON; kept byte for byte.
        text:
          type: string
          description: "Instead of `value`: a string."
        base64:
          type: string
          description: "Instead of `value`: any bytes, in base64."
        contentType:
          type: string
          description: Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: More headers, with values of any bytes in base64.
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        priority:
          type: integer
          minimum: 0
          maximum: 99999
          description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp. Readers see it, but the broker does not use it.
          example: 2026-01-31T12:00:00.000Z
      required:
        - topic
      additionalProperties: false
      description: A RecordInput with its topic, and without a condition.
    TransactionSettlement:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        group:
          type: string
          pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
          description: The name of a consumer group, with at most 255 bytes.
          example: mailer
        delivery:
          type: string
          description: An opaque token for records that were leased together. At most 200 characters.
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
        done:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: The records to acknowledge.
        rest:
          type: string
          enum:
            - done
          description: "Instead of `done`: all records of the delivery that are not settled yet."
      required:
        - topic
        - group
      additionalProperties: false
      description: Set `delivery`, and `done` or `rest`. The member of an ordered group sets `fence` and `done` instead, with the next records of one partition.
    OpenTransactionList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/OpenTransaction"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    OpenTransaction:
      type: object
      properties:
        name:
          type: string
          pattern: ^[\da-z]{1,11}-\d{1,16}$
          description: Names one transaction, and never a later one.
          example: 8x2k1f9a3c-17
        transactionalId:
          type: string
          description: The `transactional.id` of its Kafka producer.
        owner:
          type: string
          description: The caller that began it. Omitted if a broker did, to append scheduled records.
          example: api-key:KijqdREQEUr1
        state:
          type: string
          enum:
            - open
            - committing
            - aborting
          description: After `open`, it is decided, and waits until all its partitions know that.
        startedAt:
          type: string
          format: date-time
          description: When it began.
          example: 2026-01-31T12:00:00.000Z
        timeoutMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: It is aborted when it has been open for this long.
          format: int64
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/TransactionPartition"
          description: Those that it writes to, of the topics that the caller may see.
        groups:
          type: array
          items:
            $ref: "#/components/schemas/TransactionGroup"
          description: Those that its Kafka producer has sent offsets for, and that the caller may see.
      required:
        - name
        - state
        - startedAt
        - timeoutMs
        - partitions
        - groups
    TransactionPartition:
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
      required:
        - topic
        - partition
    TransactionGroup:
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
      required:
        - topic
        - group
    ScheduleReceipt:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        schedule:
          type: string
          pattern: ^\w[\w.:@-]{0,199}$
          description: The name of a schedule.
          example: weekly
        at:
          type: string
          format: date-time
          description: When the record is due.
          example: 2026-01-31T12:00:00.000Z
        duplicate:
          type: boolean
          description: An earlier attempt was already stored.
      required:
        - topic
        - schedule
        - at
        - duplicate
    ScheduleInput:
      type: object
      properties:
        delay:
          type: string
          pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
          description: Append the record after this time, such as `30s`, `10m`, `1h30m` or `7d`.
        at:
          type: string
          format: date-time
          description: Append the record at this time, within 10 years. A time in the past means now.
        cron:
          type: string
          pattern: ^[ -~]{1,200}$
          description: "Append the record at each of these times: minute, hour, day, month and weekday, or a name such as `@daily`."
        timeZone:
          type: string
          pattern: ^[A-Za-z][\w/+-]{0,63}$
          description: The IANA time zone of `cron`. The default is UTC.
        encoded:
          type: string
          description: "Instead of the fields of the record: all of it, byte for byte, as a list with `encoded=true` gives it."
        owner:
          type: string
          description: With `encoded`, as a list gives it. If an administrator restores the topic and this is `api-key:ID`, that API key owns the schedule. Otherwise the caller does.
        key:
          type: string
          description: Records with the same key stay in one partition, in order.
        keyBase64:
          type: string
          description: "Instead of `key`: any bytes, in base64."
        value:
          description: Any JSON; kept byte for byte.
        text:
          type: string
          description: "Instead of `value`: a string."
        base64:
          type: string
          description: "Instead of `value`: any bytes, in base64."
        contentType:
          type: string
          description: Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: More headers, with values of any bytes in base64.
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        priority:
          type: integer
          minimum: 0
          maximum: 99999
          description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp. Readers see it, but the broker does not use it.
          example: 2026-01-31T12:00:00.000Z
      additionalProperties: false
      description: A RecordInput, and `delay`, `at` or `cron`. Together with `cron`, the other two set the first turn.
    ScheduleList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Schedule"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        total:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of schedules that the topic has, whatever the filters.
          format: int64
        scanned:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "With `prefix` or `keyPrefix`: how many schedules were examined for this page."
          format: int64
        problem:
          type: string
          description: Why schedules that are due are still waiting.
      required:
        - items
        - total
    Schedule:
      type: object
      properties:
        name:
          type: string
          pattern: ^\w[\w.:@-]{0,199}$
          description: The name of a schedule.
          example: weekly
        at:
          type: string
          format: date-time
          description: When the record is due next.
          example: 2026-01-31T12:00:00.000Z
        owner:
          type: string
          description: The principal whose rights and limits apply to it, such as `api-key:ID` or `jwt:ISSUER/SUBJECT`.
          example: api-key:KijqdREQEUr1
        problem:
          type: string
          description: Present while it is stopped, because its owner has lost a right. It keeps its record.
        cron:
          type: string
          pattern: ^[ -~]{1,200}$
          description: "Append the record at each of these times: minute, hour, day, month and weekday, or a name such as `@daily`."
        timeZone:
          type: string
          pattern: ^[A-Za-z][\w/+-]{0,63}$
          description: The IANA time zone of `cron`. The default is UTC.
        encoded:
          type: string
          description: "Instead of the fields of the record: all of it, byte for byte, as a list with `encoded=true` gives it."
        key:
          type: string
          description: Records with the same key stay in one partition, in order.
        keyBase64:
          type: string
          description: "Instead of `key`: any bytes, in base64."
        value:
          description: Any JSON; kept byte for byte.
        text:
          type: string
          description: "Instead of `value`: a string."
        base64:
          type: string
          description: "Instead of `value`: any bytes, in base64."
        contentType:
          type: string
          description: Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: More headers, with values of any bytes in base64.
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        priority:
          type: integer
          minimum: 0
          maximum: 99999
          description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp. Readers see it, but the broker does not use it.
          example: 2026-01-31T12:00:00.000Z
      required:
        - name
        - at
        - owner
      description: Only a caller that may read the topic gets the fields of the record.
    ScheduleChange:
      type: object
      properties:
        delay:
          type: string
          pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
          description: Append the record after this time, such as `30s`, `10m`, `1h30m` or `7d`.
        at:
          type: string
          format: date-time
          description: Append the record at this time, within 10 years. A time in the past means now.
      additionalProperties: false
      description: One of `delay` and `at`.
    ScheduleCancellation:
      type: object
      properties:
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        schedule:
          type: string
          pattern: ^\w[\w.:@-]{0,199}$
          description: The name of a schedule.
          example: weekly
        at:
          type: string
          format: date-time
          description: When the record is due.
          example: 2026-01-31T12:00:00.000Z
        outcome:
          type: string
          enum:
            - cancelled
            - too-late
          description: "`too-late`: the record has been appended."
      required:
        - topic
        - schedule
        - at
        - outcome
    Page:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/StoredRecord"
        nextOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Where the next page begins. With `order=newest`, that page has the records below it.
          format: int64
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset that is not yet readable. Omitted if the page has an ETag, or if the broker does not know it.
          format: int64
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first retained offset. Omitted if the page has an ETag.
          format: int64
        scanned:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "With a selection: the number of records that the broker looked at. A page that is not `upToDate` may be empty, so continue at its cursor."
          format: int64
        olderMayExist:
          type: boolean
          description: True if `from=-N` with a selection stopped searching before it had N matches in each partition. Read older ones with `order=newest`.
        upToDate:
          type: boolean
          description: There was nothing more to read.
        end:
          $ref: "#/components/schemas/EndReason"
        until:
          type: string
          description: The `until` of the request as a cursor, or `tombstone`. Continue with it, so that `latest` or an age does not move.
        cursor:
          type: string
          description: The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
      required:
        - records
        - nextOffset
        - upToDate
        - cursor
    StoredRecord:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp, or else the time of the append.
          example: 2026-01-31T12:00:00.000Z
        appendedAt:
          type: string
          format: date-time
          description: "Only with `order=newest`: the time of the append, if `timestamp` is another."
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        keyBase64:
          type: string
          description: Replaces `key` if the key is not UTF-8.
        value:
          description: The value, if it was produced as JSON.
        text:
          type: string
          description: The value, if it is text.
        base64:
          type: string
          description: The value, if it is binary.
        contentType:
          type: string
          description: The content type that the producer sent.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: The headers whose values are not UTF-8, in base64.
      required:
        - topic
        - partition
        - offset
        - timestamp
      description: A tombstone has none of value, text and base64.
    TopicPage:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/StoredRecord"
        scanned:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "With a selection: the number of records that the broker looked at. A page that is not `upToDate` may be empty, so continue at its cursor."
          format: int64
        olderMayExist:
          type: boolean
          description: True if `from=-N` with a selection stopped searching before it had N matches in each partition. Read older ones with `order=newest`.
        upToDate:
          type: boolean
          description: There was nothing more to read in any partition.
        end:
          $ref: "#/components/schemas/EndReason"
        until:
          type: string
          description: The `until` of the request as a cursor, or `tombstone`. Continue with it, so that `latest` or an age does not move.
        cursor:
          type: string
          description: The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
      required:
        - records
        - upToDate
        - cursor
    ValueList:
      type: object
      properties:
        records:
          type: array
          items:
            $ref: "#/components/schemas/StoredRecord"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        cursor:
          type: string
          description: After the last page, follow the changes with `from=cursor:…`.
      required:
        - records
        - cursor
    Offsets:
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
          description: The offset that the next record gets.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The offset that `at` resolves to. Omitted without `at`.
          format: int64
      required:
        - topic
        - partition
        - logStart
        - highWatermark
    LeaderMove:
      type: object
      properties:
        broker:
          type: string
          pattern: ^[1-9]\d{0,4}$
          description: The new leader. It must hold a replica.
          example: "2"
      required:
        - broker
      additionalProperties: false
    Trimmed:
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
        logStart:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first retained offset.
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
          description: The first offset to keep. At most the high watermark.
          format: int64
      required:
        - beforeOffset
      additionalProperties: false
    ArchiveFileList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/ArchiveFile"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        location:
          type: string
          description: The topic’s folder, with a folder `partition=N` for each partition. Omitted without a target.
        unknownFiles:
          type: array
          items:
            $ref: "#/components/schemas/UnknownFile"
          description: "With `verify`: files in those folders that the log does not list, up to 1,000 per partition."
      required:
        - items
    ArchiveFile:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        name:
          type: string
          description: The name within the folder of its partition.
        address:
          type: string
          description: The full path or S3 URL.
        firstOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The start of the file’s range of offsets.
          format: int64
        nextOffset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The first offset after that range.
          format: int64
        trimmedBelow:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Present if the file still holds trimmed records. Leave out those below this offset.
          format: int64
        recordCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of records, including trimmed ones.
          format: int64
        sizeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size of the file.
          format: int64
        firstAppendedAt:
          type: string
          format: date-time
          description: When its first record was appended. Omitted without records.
          example: 2026-01-31T12:00:00.000Z
        lastAppendedAt:
          type: string
          format: date-time
          description: The same for its latest record.
          example: 2026-01-31T12:00:00.000Z
        fault:
          type: string
          description: "With `verify`: what is wrong with it, such as `is missing`."
      required:
        - partition
        - name
        - address
        - firstOffset
        - nextOffset
        - recordCount
        - sizeBytes
    UnknownFile:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        name:
          type: string
          description: The name within the folder of its partition.
        address:
          type: string
          description: The full path or S3 URL.
      required:
        - partition
        - name
        - address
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
    ArchiveChange:
      type: object
      properties:
        deletionsPaused:
          type: boolean
          description: Set it to `false` only if no other cluster uses the same files.
      required:
        - deletionsPaused
      additionalProperties: false
    Fetched:
      type: object
      properties:
        delivery:
          type: string
          description: An opaque token for records that were leased together. At most 200 characters.
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time that is left to settle the records or to extend their lease.
          format: int64
        topicId:
          type: string
          description: The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.
        records:
          type: array
          items:
            $ref: "#/components/schemas/LeasedRecord"
        why:
          type: string
          enum:
            - no-records
            - paused
            - owned-by-members
            - open-full
            - limited
            - held-back
          description: "The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions."
        lost:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          description: Records that the delivery does not hold, or whose lease could not be extended.
      required:
        - leaseMs
        - topicId
        - records
    LeasedRecord:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp, or else the time of the append.
          example: 2026-01-31T12:00:00.000Z
        appendedAt:
          type: string
          format: date-time
          description: "Only with `order=newest`: the time of the append, if `timestamp` is another."
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        keyBase64:
          type: string
          description: Replaces `key` if the key is not UTF-8.
        value:
          description: The value, if it was produced as JSON.
        text:
          type: string
          description: The value, if it is text.
        base64:
          type: string
          description: The value, if it is binary.
        contentType:
          type: string
          description: The content type that the producer sent.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: The headers whose values are not UTF-8, in base64.
        attempt:
          type: integer
          minimum: 1
          maximum: 9007199254740991
          description: Counts the attempts to process this record, starting at 1.
          format: int64
        source:
          type: string
          description: Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
        fence:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Grows whenever a partition of an ordered group changes hands.
          format: int64
        term:
          type: string
          description: The term in which the record was written. With the partition and the offset, it names this record and no other. Omitted if it equals the id of the topic.
      required:
        - topic
        - partition
        - offset
        - timestamp
        - attempt
        - source
    Settled:
      type: object
      properties:
        settled:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of settled records.
          format: int64
        lost:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          description: Records that the delivery does not hold, or whose lease could not be extended.
        leaseMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The new lease, if it was extended.
          format: int64
      required:
        - settled
        - lost
    Settlement:
      type: object
      properties:
        delivery:
          type: string
          description: An opaque token for records that were leased together. At most 200 characters.
        done:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: Records that were processed.
        failed:
          type: array
          items:
            $ref: "#/components/schemas/SettlementFailure"
          maxItems: 1000
          description: Records to try again, or to park after their last attempt.
        released:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: Records to deliver again after `delayMs`. This does not count as an attempt.
        delayMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: "How long released records wait. Default: 1000."
          format: int64
        holdGroup:
          type: boolean
          description: "Queues only: no worker gets any record until the released ones are due, as after a 429 from an API."
        rest:
          type: string
          enum:
            - done
            - failed
            - released
          description: The outcome of all records that neither this nor an earlier request names.
        extend:
          type: boolean
          description: Restart the lease of the remaining records.
      required:
        - delivery
      additionalProperties: false
    SettlementFailure:
      type: object
      properties:
        record:
          type: string
          pattern: ^(\d{1,5})@(\d{1,15})$
          description: A record, as partition@offset.
          example: 0@17
        delayMs:
          type: integer
          minimum: 0
          maximum: 43200000
          description: "The time until the next attempt. Default: the group’s backoff."
          format: int64
        reason:
          type: string
          description: Shown to operators. The broker keeps the first 200 bytes.
        park:
          type: boolean
          description: "Another attempt cannot help: park the record at once."
      required:
        - record
      additionalProperties: false
    GroupList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/GroupSummary"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        totals:
          $ref: "#/components/schemas/GroupTotals"
        incomplete:
          type: boolean
          description: "`true` if groups may be missing from this page, because the brokers that store them are unavailable."
      required:
        - items
    GroupSummary:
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
        memberCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The members of an ordered group. HTTP workers and queue workers are not members.
          format: int64
        verdict:
          $ref: "#/components/schemas/GroupVerdict"
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Retained records that are neither acknowledged nor parked. With compaction or a selection, a high value is an upper bound.
          format: int64
        lagMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The age of the oldest record that counts as lag, or 0.
          format: int64
        running:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that are running. Of a member, only the first in each partition counts.
          format: int64
        delayed:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that wait for a retry, or for an earlier record with the same key.
          format: int64
        parked:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that have used up their attempts, or that were parked on purpose.
          format: int64
        longestRunning:
          $ref: "#/components/schemas/RunningRecord"
        unknownPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that `lag` omits, because none of their replicas responded.
          format: int64
        stuckPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Ordered partitions that wait for a failing record.
          format: int64
        fetches:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Fetches that wait for records or hold some. Queue workers and HTTP workers show up here.
          format: int64
        heldUntil:
          type: string
          format: date-time
          description: "A worker has asked with `holdGroup` that no record starts before this time. `paused: false` ends that."
          example: 2026-01-31T12:00:00.000Z
        blockedBy:
          type: string
          enum:
            - running
            - delayed
            - parked
            - key
            - shard
          description: "Present while too many records are open to start new ones. Names the state of most of them. `key`: they wait for a busy key. `shard`: the groups that are stored together have reached their shared limit."
        rates:
          $ref: "#/components/schemas/GroupRates"
        usedAt:
          type: string
          format: date-time
          description: When the group was last used.
          example: 2026-01-31T12:00:00.000Z
        kafka:
          type: string
          enum:
            - classic
            - consumer
            - offsets
          description: "Present for a group of Kafka’s consumers. `classic`: it has members of the classic protocol, which ignore a pause. `consumer`: it has members of KIP-848. `offsets`: Kafka’s consumers created it, and it has no members."
      required:
        - name
        - topic
        - mode
        - paused
        - memberCount
        - verdict
        - lag
        - lagMs
        - running
        - delayed
        - parked
        - unknownPartitions
        - stuckPartitions
        - fetches
        - usedAt
    GroupVerdict:
      type: object
      properties:
        state:
          type: string
          enum:
            - unknown
            - stuck
            - blocked
            - failing
            - held-back
            - stalled
            - no-workers
            - falling-behind
            - long-running
            - parked
            - retrying
            - paused
            - pace-unknown
            - limited
            - behind
            - catching-up
            - working
            - up-to-date
          description: The manual explains each state. Later versions may add others.
        level:
          type: string
          enum:
            - ok
            - warning
            - problem
          description: Whether someone should look, or must act.
        message:
          type: string
          description: What is going on, and what to do. The wording may change.
      required:
        - state
        - level
        - message
    RunningRecord:
      type: object
      properties:
        record:
          type: string
          pattern: ^(\d{1,5})@(\d{1,15})$
          description: A record, as partition@offset.
          example: 0@17
        runningMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time since the record was leased.
          format: int64
        holder:
          type: string
          description: The name of its worker, if that gave one.
      required:
        - record
        - runningMs
      description: Omitted for members, which report only positions.
    GroupRates:
      type: object
      properties:
        appended:
          type: number
          minimum: 0
          description: Records per second that the topic received.
        done:
          type: number
          minimum: 0
          description: Records per second that the group acknowledged.
      required:
        - appended
        - done
      description: Averages of the last 30 seconds. Omitted unless the lag of the group is being sampled.
    GroupTotals:
      type: object
      properties:
        groups:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of groups.
          format: int64
        problems:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Those whose verdict has the level `problem`.
          format: int64
        warnings:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Those whose verdict has the level `warning`.
          format: int64
      required:
        - groups
        - problems
        - warnings
      description: Of all pages. Present with `sort=state`.
    GroupStatus:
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
        verdict:
          $ref: "#/components/schemas/GroupVerdict"
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Retained records that are neither acknowledged nor parked. With compaction or a selection, a high value is an upper bound.
          format: int64
        lagMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The age of the oldest record that counts as lag, or 0.
          format: int64
        running:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that are running. Of a member, only the first in each partition counts.
          format: int64
        delayed:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that wait for a retry, or for an earlier record with the same key.
          format: int64
        parked:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that have used up their attempts, or that were parked on purpose.
          format: int64
        longestRunning:
          $ref: "#/components/schemas/RunningRecord"
        unknownPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions that `lag` omits, because none of their replicas responded.
          format: int64
        stuckPartitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Ordered partitions that wait for a failing record.
          format: int64
        fetches:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Fetches that wait for records or hold some. Queue workers and HTTP workers show up here.
          format: int64
        heldUntil:
          type: string
          format: date-time
          description: "A worker has asked with `holdGroup` that no record starts before this time. `paused: false` ends that."
          example: 2026-01-31T12:00:00.000Z
        blockedBy:
          type: string
          enum:
            - running
            - delayed
            - parked
            - key
            - shard
          description: "Present while too many records are open to start new ones. Names the state of most of them. `key`: they wait for a busy key. `shard`: the groups that are stored together have reached their shared limit."
        rates:
          $ref: "#/components/schemas/GroupRates"
        usedAt:
          type: string
          format: date-time
          description: When the group was last used.
          example: 2026-01-31T12:00:00.000Z
        kafka:
          type: string
          enum:
            - classic
            - consumer
            - offsets
          description: "Present for a group of Kafka’s consumers. `classic`: it has members of the classic protocol, which ignore a pause. `consumer`: it has members of KIP-848. `offsets`: Kafka’s consumers created it, and it has no members."
        coordinator:
          type: string
          description: The broker that currently manages the group.
          example: "1"
        open:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: "Records that count towards `maxOpen`: running, delayed or parked."
          format: int64
        lost:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that were trimmed before they were acknowledged, and delayed or parked ones that were erased or expired.
          format: int64
        members:
          type: array
          items:
            $ref: "#/components/schemas/GroupMember"
        partitions:
          type: array
          items:
            $ref: "#/components/schemas/GroupPartition"
      required:
        - name
        - topic
        - mode
        - paused
        - id
        - config
        - verdict
        - lag
        - lagMs
        - running
        - delayed
        - parked
        - unknownPartitions
        - stuckPartitions
        - fetches
        - usedAt
        - coordinator
        - open
        - lost
        - members
        - partitions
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
    GroupMember:
      type: object
      properties:
        member:
          type: string
          minLength: 1
          maxLength: 512
          description: The name of a member, or the member id of a Kafka consumer.
          example: mailer-1
        partitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The partition number, starting at 0.
            format: int64
          description: Empty for a standby member.
        running:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that the member had received but not acknowledged, `heardMs` ago. Kafka’s consumers report none.
          format: int64
        heardMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time since the member’s lease was last renewed.
          format: int64
      required:
        - member
        - partitions
        - running
        - heardMs
    GroupPartition:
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
        highWatermark:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The end of the partition. Omitted, like `lag`, if no replica responded.
          format: int64
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Retained records that are neither acknowledged nor parked. With compaction or a selection, a high value is an upper bound.
          format: int64
        oldestAt:
          type: string
          format: date-time
          description: When the oldest record that counts as lag was appended.
          example: 2026-01-31T12:00:00.000Z
        owner:
          type: string
          description: The member that owns the partition.
        releaseInMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The time that the owner has left to hand the partition over.
          format: int64
        stuck:
          $ref: "#/components/schemas/StuckRecord"
        running:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that queue workers or HTTP workers hold. Members report theirs in `members`.
          format: int64
        delayed:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that wait for a retry, or for an earlier record with the same key.
          format: int64
        parked:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that have used up their attempts, or that were parked on purpose.
          format: int64
      required:
        - partition
        - nextOffset
        - running
        - delayed
        - parked
    StuckRecord:
      type: object
      properties:
        attempts:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How often the record was tried.
          format: int64
        reason:
          type: string
          description: Why the last attempt failed.
      required:
        - attempts
      description: The record at `nextOffset` keeps failing and holds up an ordered partition.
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
    GroupSpec:
      type: object
      properties:
        mode:
          $ref: "#/components/schemas/GroupMode"
        from:
          type: string
          description: "Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it."
        selection:
          $ref: "#/components/schemas/Selection"
        config:
          $ref: "#/components/schemas/GroupConfigChange"
      additionalProperties: false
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
    GroupChange:
      type: object
      properties:
        config:
          $ref: "#/components/schemas/GroupConfigChange"
        paused:
          type: boolean
          description: A paused group delivers no records. Workers can still settle the ones they have.
      additionalProperties: false
    GroupSeekResult:
      type: object
      properties:
        positions:
          type: array
          items:
            $ref: "#/components/schemas/GroupSeekPosition"
        withinMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The seek takes effect within this time, because a queue waits for running leases. 0 in a dry run.
          format: int64
      required:
        - positions
        - withinMs
    GroupSeekPosition:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        before:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The group’s next offset just before the seek.
          format: int64
        after:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The group’s next offset after the seek.
          format: int64
        records:
          type: integer
          minimum: -9007199254740991
          maximum: 9007199254740991
          description: "Positive: records are skipped, including those that wait for their key. Negative: records are delivered again."
          format: int64
      required:
        - partition
        - before
        - after
        - records
    GroupSeek:
      type: object
      properties:
        to:
          type: string
          description: "`earliest`, `latest`, `-N`, a time, an age such as `2h`, `cursor:…`, an offset (single partition only), or `0@17,1@12`, which moves only the partitions that it names."
        partitions:
          type: array
          items:
            type: integer
            minimum: 0
            maximum: 99999
            description: The partition number, starting at 0.
            format: int64
          minItems: 1
          maxItems: 1000
          description: Move only these partitions.
        dryRun:
          type: boolean
          description: Show the result, but change nothing.
      required:
        - to
      additionalProperties: false
    UnfinishedRecordList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/UnfinishedRecord"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
        total:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The records on all pages.
          format: int64
      required:
        - items
        - total
    UnfinishedRecord:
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
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        timestamp:
          type: string
          format: date-time
          description: The producer’s timestamp, or else the time of the append.
          example: 2026-01-31T12:00:00.000Z
        appendedAt:
          type: string
          format: date-time
          description: "Only with `order=newest`: the time of the append, if `timestamp` is another."
          example: 2026-01-31T12:00:00.000Z
        key:
          type: string
        keyBase64:
          type: string
          description: Replaces `key` if the key is not UTF-8.
        value:
          description: The value, if it was produced as JSON.
        text:
          type: string
          description: The value, if it is text.
        base64:
          type: string
          description: The value, if it is binary.
        contentType:
          type: string
          description: The content type that the producer sent.
        headers:
          type: object
          additionalProperties:
            type:
              - string
              - "null"
          description: Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.
          example:
            trace: abc
        headersBase64:
          type: object
          additionalProperties:
            type: string
          description: The headers whose values are not UTF-8, in base64.
        trimmed:
          type: boolean
          description: The topic no longer has the record, so its timestamp and content are omitted.
        hidden:
          type: boolean
          description: The caller may not read the topic, so the timestamp and content are omitted.
        attempts:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How often the record was tried.
          format: int64
        reason:
          type: string
          description: Why the last attempt failed.
        holder:
          type: string
          description: "Running: the name of the worker, if it gave one."
        leasedAt:
          type: string
          format: date-time
          description: "Running: since when. Omitted for members, which report only positions."
          example: 2026-01-31T12:00:00.000Z
        nextAttemptAt:
          type: string
          format: date-time
          description: "Delayed: from when a worker can get it. Omitted while it waits for an earlier record with its key."
          example: 2026-01-31T12:00:00.000Z
        parkedAt:
          type: string
          format: date-time
          description: "Parked: since when."
          example: 2026-01-31T12:00:00.000Z
      required:
        - topic
        - partition
        - offset
        - attempts
    JobStatus:
      type: object
      properties:
        partition:
          type: integer
          minimum: 0
          maximum: 99999
          description: The partition number, starting at 0.
          format: int64
        offset:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.
          format: int64
        state:
          $ref: "#/components/schemas/JobState"
        attempts:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How often the record was tried.
          format: int64
        reason:
          type: string
          description: Why the last attempt failed.
        holder:
          type: string
          description: "Running: the name of the worker, if it gave one."
        leasedAt:
          type: string
          format: date-time
          description: "Running: since when. Omitted for members, which report only positions."
          example: 2026-01-31T12:00:00.000Z
        nextAttemptAt:
          type: string
          format: date-time
          description: "Delayed: from when a worker can get it. Omitted while it waits for an earlier record with its key."
          example: 2026-01-31T12:00:00.000Z
        parkedAt:
          type: string
          format: date-time
          description: "Parked: since when."
          example: 2026-01-31T12:00:00.000Z
      required:
        - partition
        - offset
        - state
        - attempts
    JobState:
      type: string
      enum:
        - waiting
        - running
        - delayed
        - parked
        - finished
      description: "`waiting`: in line for a worker. `running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator. `finished`: acknowledged, dismissed, moved to the dead-letter topic, or skipped by a seek or by the start of the group."
    GroupErrorList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/GroupError"
        total:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: All records in this state, including those whose error is too rare to be listed.
          format: int64
      required:
        - items
        - total
    GroupError:
      type: object
      properties:
        error:
          type: string
          description: The reason, with `*` in place of its ids and numbers.
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The records with this error.
          format: int64
        reason:
          type: string
          description: The reason of one of them.
        varies:
          type: boolean
          description: "`false` if all have exactly this reason."
      required:
        - error
        - count
        - varies
    RecordsChanged:
      type: object
      properties:
        changed:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The records that the action applied to.
          format: int64
      required:
        - changed
    RecordAction:
      type: object
      properties:
        action:
          type: string
          enum:
            - retry
            - park
            - replay
            - dismiss
          description: "`retry` makes delayed records due now. `park` sets waiting, delayed or running records aside. `replay` delivers parked records again, starting at attempt 1. `dismiss` treats parked records as done."
        records:
          type: array
          items:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          maxItems: 1000
          description: The records to change.
        state:
          type: string
          enum:
            - running
            - delayed
            - parked
          description: "`running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator."
          example: delayed
        error:
          type: string
          maxLength: 1000
          description: Only records whose last failure had this reason, or one that differs only in ids and numbers.
      required:
        - action
      additionalProperties: false
    Webhook:
      type: object
      properties:
        name:
          type: string
          pattern: ^\w[\w.-]{0,127}$
          description: The name of a webhook.
          example: shop
        topic:
          type: string
          pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
          description: The name of a topic.
          example: orders
        url:
          type: string
          description: Where the records are sent. A public address needs HTTPS, and any other must be in `webhooks.allow`.
        headerNames:
          type: array
          items:
            type: string
          description: The names of its own headers.
        group:
          type: string
          pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
          description: Its consumer group. Pause, resume, seek and replay work through that.
          example: mailer
        owner:
          type: string
          description: The principal whose rights and limits apply to it, such as `api-key:ID` or `jwt:ISSUER/SUBJECT`.
          example: api-key:KijqdREQEUr1
        problem:
          type: string
          description: Present if it is stopped, for example because its owner was revoked.
        createdAt:
          type: string
          format: date-time
          description: When it was created.
          example: 2026-01-31T12:00:00.000Z
        secret:
          type: string
          pattern: ^whsec_(?:[A-Za-z0-9+/]{4}){8,21}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$
          description: "Present only once: when the webhook is created, and after a rotation."
        formerSecretsUntil:
          type: string
          format: date-time
          description: Present while former secrets also sign.
          example: 2026-01-31T12:00:00.000Z
        verdict:
          $ref: "#/components/schemas/GroupVerdict"
        selection:
          $ref: "#/components/schemas/Selection"
        config:
          $ref: "#/components/schemas/GroupConfig"
        paused:
          type: boolean
          description: A paused group delivers no records. Workers can still settle the ones they have.
        lag:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Retained records that are neither acknowledged nor parked. With compaction or a selection, a high value is an upper bound.
          format: int64
        parked:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Records that have used up their attempts, or that were parked on purpose.
          format: int64
        failure:
          type: string
          description: Why most of its unfinished records have failed.
      required:
        - name
        - topic
        - url
        - headerNames
        - group
        - owner
        - createdAt
        - verdict
      description: The fields from `selection` on are omitted if its group is unavailable.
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
    WebhookList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Webhook"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    WebhookTest:
      type: object
      properties:
        delivered:
          type: boolean
          description: The receiver has responded with a status of 2xx.
        status:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The status of the response. Omitted if there was none.
          format: int64
        reason:
          type: string
          description: Why the request counts as failed.
        durationMs:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: How long the request took.
          format: int64
      required:
        - delivered
        - durationMs
    WebhookRotation:
      type: object
      properties:
        secret:
          type: string
          pattern: ^whsec_(?:[A-Za-z0-9+/]{4}){8,21}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$
          description: "Default: a random one."
        graceMs:
          type: integer
          minimum: 0
          maximum: 2592000000
          description: "How long the former secrets also sign. Default: 24 hours. Use 0 after a leak."
          format: int64
      additionalProperties: false
    Cluster:
      type: object
      properties:
        id:
          type: string
          description: The cluster’s id.
        name:
          type: string
          description: Its name for people. Until one is set, it is made from the id.
        controller:
          type: string
          description: The leader of the metadata group. Omitted while there is none.
          example: "1"
        broker:
          type: string
          description: The responding broker.
          example: "1"
        version:
          type: string
          description: The version of the responding broker.
        featureLevel:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The active feature level. Absent while the broker is starting.
          format: int64
        brokerCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of brokers.
          format: int64
        aliveCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of live brokers.
          format: int64
        fencedBrokers:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: Brokers that are reachable but excluded from voting. `GET /v1/brokers` gives the reasons.
        dev:
          type: object
          properties:
            restartAfterMs:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: How long a killed broker stays down. Omitted with `--no-restart`.
              format: int64
          description: Present only under `synod dev`, where `POST /v1/brokers/{broker}/kill` works.
      required:
        - id
        - name
        - broker
        - version
        - brokerCount
        - aliveCount
        - fencedBrokers
    ClusterChange:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9][\w.-]{0,39}$
          description: The new name.
      required:
        - name
      additionalProperties: false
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
          description: The broker’s URL for clients.
        kafka:
          type: string
          description: The `host:port` for Kafka clients, if the broker serves them.
        kafkaSecond:
          type: string
          description: The `host:port` of its second listener for Kafka clients.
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
          description: Why the broker is fenced.
        pendingStore:
          type: string
          description: The new store that is waiting to replace the broker’s lost store.
        membership:
          type: string
          enum:
            - active
            - draining
          description: A draining broker receives no new replicas.
        version:
          type: string
        maxFeatureLevel:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The highest feature level that the broker supports.
          format: int64
        failureDomain:
          type: string
          description: A rack or zone. The replicas of a partition are spread across failure domains.
        leaderCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of partitions that the broker leads.
          format: int64
        replicaCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of replicas that the broker holds.
          format: int64
        diskFreeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Free space on the disk of the data folder.
          format: int64
        diskSizeBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The size of that disk.
          format: int64
        recordsPerSecond:
          type: number
          minimum: 0
          description: Records stored per second, over the last 5 to 10 seconds.
          format: double
        latency:
          $ref: "#/components/schemas/StageLatencies"
        disk:
          type: string
          enum:
            - ok
            - full
            - stalled
          description: Whether the broker’s disk accepts writes. Omitted while its heartbeats do not arrive.
        lag:
          type: object
          properties:
            slots:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: In log entries.
              format: int64
            ms:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: In milliseconds.
              format: int64
          required:
            - slots
            - ms
          description: The lag of this broker’s slowest replica, among the partitions that the responding broker leads. Omitted if there are no such replicas.
      required:
        - id
        - url
        - state
        - membership
        - version
        - maxFeatureLevel
        - failureDomain
        - leaderCount
        - replicaCount
    StageLatencies:
      type: object
      properties:
        queue:
          $ref: "#/components/schemas/Latency"
        journal:
          $ref: "#/components/schemas/Latency"
        replication:
          $ref: "#/components/schemas/Latency"
        apply:
          $ref: "#/components/schemas/Latency"
        append:
          $ref: "#/components/schemas/Latency"
        fanOut:
          $ref: "#/components/schemas/Latency"
      description: |-
        The latency of each stage over the last 30 to 60 seconds. Stages that did not run are omitted. `replication` is the time that this broker takes to store a batch on a majority.

        - `queue`: Time that the oldest record of a batch waited to be proposed.
        - `journal`: Time to write and sync one journal batch.
        - `replication`: Time from proposal to apply at the leader (sampled).
        - `apply`: Time to apply one batch of chosen entries to the state machine.
        - `append`: Time from an append request to its receipt, including forwarding.
        - `fanOut`: Time from reading records for a subscriber to writing them to its socket.
    Latency:
      type: object
      properties:
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of measurements.
          format: int64
        p50Ms:
          type: number
          minimum: 0
          description: The median, in milliseconds.
          format: double
        p99Ms:
          type: number
          minimum: 0
          description: The 99th percentile, in milliseconds.
          format: double
      required:
        - count
        - p50Ms
        - p99Ms
    StopCheck:
      type: object
      properties:
        safe:
          type: boolean
          description: "`true` if no impact is `stops` or `unknown`."
        metadata:
          $ref: "#/components/schemas/StopImpact"
        internalTopics:
          $ref: "#/components/schemas/StopImpact"
        partitions:
          $ref: "#/components/schemas/StopImpactCounts"
        examples:
          type: array
          items:
            $ref: "#/components/schemas/StopExample"
          description: Up to ten partitions that make a stop unsafe.
      required:
        - safe
        - metadata
        - internalTopics
        - partitions
        - examples
    StopImpact:
      type: string
      enum:
        - none
        - spare
        - no-spare
        - unknown
        - stops
      description: "How stopping the broker would affect writes. `none`: the broker is not a voter. `spare`: writes continue, even if another broker fails. `no-spare`: writes continue, but not if another broker fails. `unknown`: there is no leader, or it did not respond. `stops`: too few replicas are in sync to accept writes."
    StopImpactCounts:
      type: object
      properties:
        spare:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions with the impact `spare`.
          format: int64
        noSpare:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions with the impact `no-spare`.
          format: int64
        unknown:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions with the impact `unknown`.
          format: int64
        stops:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Partitions with the impact `stops`.
          format: int64
      required:
        - spare
        - noSpare
        - unknown
        - stops
    StopExample:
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
        impact:
          $ref: "#/components/schemas/StopImpact"
        replicaCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of its replicas.
          format: int64
      required:
        - topic
        - partition
        - impact
        - replicaCount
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
          description: The brokers that should hold the partition, preferred leader first.
      required:
        - brokers
      additionalProperties: false
    Erasure:
      type: object
      properties:
        keys:
          type: array
          items:
            type: string
          maxItems: 1000
          description: The keys whose records are erased.
        keysBase64:
          type: array
          items:
            type: string
          maxItems: 1000
          description: "More keys: any bytes, in base64."
      additionalProperties: false
    OperationList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Operation"
          description: Newest first.
      required:
        - items
    RebalancePlan:
      type: object
      properties:
        moves:
          type: array
          items:
            type: object
            properties:
              topic:
                type: string
                description: The topic, which may be internal.
                example: orders
              partition:
                type: integer
                minimum: 0
                maximum: 99999
                description: The partition number, starting at 0.
                format: int64
              from:
                type: array
                items:
                  type: string
                  description: A broker.
                  example: "1"
                description: The replicas now, preferred leader first.
              to:
                type: array
                items:
                  type: string
                  description: A broker.
                  example: "1"
                description: The replicas afterwards, preferred leader first.
            required:
              - topic
              - partition
              - from
              - to
      required:
        - moves
    Recovery:
      type: object
      properties:
        lost:
          type: array
          items:
            type: string
            description: A broker.
            example: "1"
          description: The brokers that do not respond, or have lost their store.
        metadata:
          type: object
          properties:
            voters:
              type: array
              items:
                type: string
                description: A broker.
                example: "1"
              description: The voters, of which no majority is left.
            broker:
              type: string
              description: The broker that continues.
              example: "1"
            copyState:
              type: string
              enum:
                - kept
                - none
                - damaged
              description: "`none`: no copy survives, and the partition starts empty. `damaged`: it cannot be recovered."
            nextOffset:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Records below this offset are kept. Later ones may be lost.
              format: int64
            undecidedCount:
              type: integer
              minimum: 0
              maximum: 9007199254740991
              description: Log entries that are kept although they may never have been acknowledged.
              format: int64
          required:
            - voters
            - broker
            - copyState
            - undecidedCount
          description: Omitted if the metadata has a majority.
        partitions:
          type: array
          items:
            type: object
            properties:
              topic:
                type: string
                description: The topic, which may be internal.
                example: orders
              partition:
                type: integer
                minimum: 0
                maximum: 99999
                description: The partition number, starting at 0.
                format: int64
              voters:
                type: array
                items:
                  type: string
                  description: A broker.
                  example: "1"
                description: The voters, of which no majority is left.
              broker:
                type: string
                description: The broker that continues.
                example: "1"
              copyState:
                type: string
                enum:
                  - kept
                  - none
                  - damaged
                description: "`none`: no copy survives, and the partition starts empty. `damaged`: it cannot be recovered."
              nextOffset:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: Records below this offset are kept. Later ones may be lost.
                format: int64
              undecidedCount:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: Log entries that are kept although they may never have been acknowledged.
                format: int64
            required:
              - topic
              - partition
              - voters
              - broker
              - copyState
              - undecidedCount
          description: The partitions without a majority.
        healthyCount:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The number of partitions that have a majority. They lose nothing.
          format: int64
        operation:
          type: string
          description: The operation that records the recovery. Omitted in a dry run.
        deletionsPaused:
          type: boolean
          description: True if deletions in the archive are paused, which a recovery causes. Otherwise omitted.
      required:
        - lost
        - partitions
        - healthyCount
    RecoveryRequest:
      type: object
      properties:
        dryRun:
          type: boolean
          description: Only shows what a recovery would do.
        lost:
          type: array
          items:
            type: string
            pattern: ^\d{1,5}$
          maxItems: 1000
          description: The ids of exactly the brokers that are lost. Only a dry run may omit them.
      required:
        - dryRun
      additionalProperties: false
    Caller:
      type: object
      properties:
        principal:
          type: string
          description: Identifies the caller in the audit log.
          example: api-key:KijqdREQEUr1
        name:
          type: string
          description: The name of the API key, followed by the subject of a token.
        isOpen:
          type: boolean
          description: The cluster has no API keys and asks for none.
        grants:
          type: array
          items:
            type: string
            pattern: ^(?:observe|operate|admin|(?:read|produce|manage):(?:[\w.-]{1,249}\*?|\*)|(?:join|transact):(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,255}\*?|\*)|(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,256}\*?)$
          maxItems: 100
          description: What the caller may do.
          example:
            - read:orders-*
        limits:
          $ref: "#/components/schemas/Limits"
        remaining:
          $ref: "#/components/schemas/Remaining"
        expiresAt:
          type: string
          format: date-time
          description: When the credentials expire.
          example: 2026-01-31T12:00:00.000Z
        rules:
          type: array
          items:
            $ref: "#/components/schemas/RuleOutcome"
          description: "For a JWT or a certificate: each rule of its issuer, in order."
      required:
        - principal
        - name
        - isOpen
        - grants
        - limits
        - remaining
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
    Remaining:
      type: object
      properties:
        requests:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Requests that the caller can send at once.
          format: int64
        produceBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes that it can produce at once.
          format: int64
        readBytes:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Bytes that it can read at once.
          format: int64
        streams:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further streams that it can open.
          format: int64
        partitions:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: Further partitions that it can create.
          format: int64
      description: What is left of each limit, at the responding broker.
    RuleOutcome:
      type: object
      properties:
        claim:
          type: string
          description: The claim that the rule looks at.
        outcome:
          $ref: "#/components/schemas/RuleOutcomeKind"
        detail:
          type: string
          description: What the rule gives, or why it gives nothing.
      required:
        - claim
        - outcome
        - detail
    RuleOutcomeKind:
      type: string
      enum:
        - matched
        - claim-missing
        - wrong-type
        - value-differs
        - not-within
        - subject-unfit
        - not-in-login
      description: Whether it matched, or why not.
    Token:
      type: object
      properties:
        token:
          type: string
          description: "Send it as `Authorization: Bearer …`."
        expiresAt:
          type: string
          format: date-time
          description: When the token expires.
          example: 2026-01-31T12:00:00.000Z
      required:
        - token
        - expiresAt
    TokenSpec:
      type: object
      properties:
        grants:
          type: array
          items:
            type: string
            pattern: ^(?:observe|operate|admin|(?:read|produce|manage):(?:[\w.-]{1,249}\*?|\*)|(?:join|transact):(?:(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,255}\*?|\*)|(?:read|produce):(?:[\w.-]{1,249}\*?|\*)\/(?:[\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF])){1,256}\*?)$
          maxItems: 100
          description: "A subset of the API key’s grants, such as `read:orders/ada` of `read:orders`. Default: all of them."
          example:
            - read:orders-*
        subject:
          type: string
          pattern: ^[!-~]{1,128}$
          description: "Names the token’s user, for limits, blocking and the audit log: up to 128 ASCII characters without spaces."
        limits:
          $ref: "#/components/schemas/TokenLimits"
        expiresInMs:
          type: integer
          minimum: 1000
          maximum: 86400000
          description: "The lifetime. Default: one hour."
          format: int64
      additionalProperties: false
    TokenLimits:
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
      additionalProperties: false
      description: The limits of the token’s `subject`, which all its tokens share. An omitted limit is a quarter of the API key’s, and none exceeds the key’s.
    Ticket:
      type: object
      properties:
        ticket:
          type: string
          description: Send it as the query parameter `ticket`.
        expiresAt:
          type: string
          format: date-time
          description: The ticket must be used before this time.
          example: 2026-01-31T12:00:00.000Z
      required:
        - ticket
        - expiresAt
    TicketSpec:
      type: object
      properties:
        origin:
          type: string
          pattern: ^(?:null|[a-z][a-z-]{0,31}:\/\/[a-z0-9_.:\[\]-]{1,260})$
          description: "The origin of the page that will use the ticket. Default: the Origin header of this request. Without either, the ticket works only for requests that have no Origin."
      additionalProperties: false
    CreatedApiKey:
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
        brokersBehind:
          type: array
          items:
            type: string
            description: The id of a broker.
            example: "1"
          description: The change holds at all brokers except these, which are down or did not confirm it in time.
        ended:
          $ref: "#/components/schemas/OwnedWork"
        secret:
          type: string
          description: "What a caller sends as `Authorization: Bearer`. It is shown only this once."
      required:
        - id
        - name
        - grants
        - limits
        - brokersBehind
        - secret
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
    ApiKeySpec:
      type: object
      properties:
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
        expiresAt:
          type: string
          format: date-time
          description: "When the API key expires. Default: never."
          example: 2026-01-31T12:00:00.000Z
      required:
        - name
        - grants
      additionalProperties: false
    ApiKeyList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/ApiKey"
        nextPageToken:
          type: string
          description: The `pageToken` for the next page. Omitted on the last page.
      required:
        - items
    ApiKey:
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
      required:
        - id
        - name
        - grants
        - limits
    ApiKeyDetails:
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
        lastUsedAt:
          type: string
          format: date-time
          description: When the API key or one of its tokens was last used, to within a second. Brokers forget it when they restart.
          example: 2026-01-31T12:00:00.000Z
      required:
        - id
        - name
        - grants
        - limits
    ChangedApiKey:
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
        - id
        - name
        - grants
        - limits
        - brokersBehind
    ApiKeyChange:
      type: object
      properties:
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
          description: Replaces all grants.
          example:
            - read:orders-*
        limits:
          $ref: "#/components/schemas/LimitsChange"
        blocked:
          type: array
          items:
            type: string
            pattern: ^[!-~]{1,128}$
          maxItems: 1000
          description: Replaces the list of subjects whose tokens are rejected.
        expiresAt:
          type:
            - string
            - "null"
          format: date-time
          description: When the API key expires. `null` means never.
          example: 2026-01-31T12:00:00.000Z
      additionalProperties: false
    LimitsChange:
      type: object
      properties:
        requestsPerSecond:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 9007199254740991
          description: Requests per second, at each broker.
          format: int64
        produceBytesPerSecond:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 9007199254740991
          description: Produced bytes per second, at each broker.
          format: int64
        readBytesPerSecond:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 9007199254740991
          description: Read bytes per second, at each broker.
          format: int64
        streams:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 9007199254740991
          description: Open WebSockets, streams and ingests, at each broker.
          format: int64
        partitions:
          type:
            - integer
            - "null"
          minimum: 1
          maximum: 9007199254740991
          description: Partitions that the principal has created, in all existing topics.
          format: int64
      additionalProperties: false
      description: Omitted limits are unchanged. `null` removes a limit.
    ChangedIssuer:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9][\w.-]{0,63}$
          description: Your name for the issuer.
          example: backend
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
        - name
        - kind
        - rules
        - brokersBehind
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
    IssuerList:
      type: object
      properties:
        items:
          type: array
          items:
            $ref: "#/components/schemas/Issuer"
      required:
        - items
    Issuer:
      type: object
      properties:
        name:
          type: string
          pattern: ^[A-Za-z0-9][\w.-]{0,63}$
          description: Your name for the issuer.
          example: backend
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
        keyStatus:
          $ref: "#/components/schemas/IssuerKeyStatus"
      required:
        - name
        - kind
        - rules
    IssuerKeyStatus:
      type: object
      properties:
        count:
          type: integer
          minimum: 0
          maximum: 9007199254740991
          description: The keys that the broker can use.
          format: int64
        fetchedAt:
          type: string
          format: date-time
          description: When it last fetched them.
          example: 2026-01-31T12:00:00.000Z
        problem:
          type: string
          description: Why the last fetch failed.
      required:
        - count
      description: The issuer’s keys at the responding broker.
    WorkTransfer:
      type: object
      properties:
        apiKeyId:
          type: string
          pattern: ^[\dA-Za-z]{12}$
          description: The id of the API key that becomes the owner.
      required:
        - apiKeyId
      additionalProperties: false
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
    redirect-query:
      schema:
        type: string
        enum:
          - "true"
          - "false"
        default: "false"
        description: "`true` returns 307 if one other broker leads all partitions of the request."
      required: false
      description: "`true` returns 307 if one other broker leads all partitions of the request."
      name: redirect
      in: query
    pageToken-query:
      schema:
        type: string
        maxLength: 750
        description: The `nextPageToken` of the previous page.
      required: false
      description: The `nextPageToken` of the previous page.
      name: pageToken
      in: query
    consistency-query:
      schema:
        type: string
        enum:
          - local
          - leader
          - linearizable
        default: local
        description: "How fresh the read must be. `local`: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves the read. `linearizable`: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
      required: false
      description: "How fresh the read must be. `local`: this broker serves its committed records, including every write that it has acknowledged, and asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves the read. `linearizable`: the leader first confirms its leadership with a majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this applies only to the start position."
      name: consistency
      in: query
    read-after-header:
      schema:
        type: string
        description: A comma-separated list of partition@offset from receipts. The read waits for these records, so you can read your own writes on any broker.
        example: 0@17
      required: false
      description: A comma-separated list of partition@offset from receipts. The read waits for these records, so you can read your own writes on any broker.
      name: read-after
      in: header
    limit-query:
      schema:
        type: integer
        format: int64
        minimum: 1
        maximum: 1000
        default: 100
        description: The maximum number of items.
      required: false
      description: The maximum number of items.
      name: limit
      in: query
    if-none-match-header:
      schema:
        type: string
        pattern: ^\*$
        description: "`*`: only create, and never change what exists."
      required: false
      description: "`*`: only create, and never change what exists."
      name: if-none-match
      in: header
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
    acks-query:
      schema:
        type: string
        enum:
          - majority
          - all
        default: majority
        description: "`all` waits for every in-sync replica, in addition to a majority."
      required: false
      description: "`all` waits for every in-sync replica, in addition to a majority."
      name: acks
      in: query
    idempotency-key-header:
      schema:
        type: string
        pattern: ^[\x21-\x7e]{1,255}$
        description: "Makes retries of this request safe for 10 minutes (the topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest does not expire by time: each partition remembers its last 10,000 producers and ingest keys."
      required: false
      description: "Makes retries of this request safe for 10 minutes (the topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest does not expire by time: each partition remembers its last 10,000 producers and ingest keys."
      name: idempotency-key
      in: header
    producer-id-header:
      schema:
        type: string
        pattern: ^[\x21-\x7e]{1,64}$
        description: Identifies a producer. With Producer-Epoch and Producer-Seq, it makes retries safe.
      required: false
      description: Identifies a producer. With Producer-Epoch and Producer-Seq, it makes retries safe.
      name: producer-id
      in: header
    producer-epoch-header:
      schema:
        type: integer
        format: int64
        minimum: 0
        description: A higher epoch fences producers with the same id and a lower epoch.
      required: false
      description: A higher epoch fences producers with the same id and a lower epoch.
      name: producer-epoch
      in: header
    producer-seq-header:
      schema:
        type: integer
        format: int64
        minimum: 0
        description: The sequence number of the first record. It starts at 0 in each partition.
      required: false
      description: The sequence number of the first record. It starts at 0 in each partition.
      name: producer-seq
      in: header
    expected-offset-header:
      schema:
        type: integer
        format: int64
        minimum: 0
        description: Append only if the first record gets this offset.
      required: false
      description: Append only if the first record gets this offset.
      name: expected-offset
      in: header
    from-query:
      schema:
        type: string
        maxLength: 8200
        description: "The start position: an offset (single partition only), `0@17,1@12` (partition@offset; other partitions start at their earliest record), `earliest`, `latest`, `-N` (the last N matching records of each partition), an RFC 3339 time or an age such as `2h` (the first record appended at or after that time), or `cursor:…` (where an earlier read ended)."
        example: earliest
      required: false
      description: "The start position: an offset (single partition only), `0@17,1@12` (partition@offset; other partitions start at their earliest record), `earliest`, `latest`, `-N` (the last N matching records of each partition), an RFC 3339 time or an age such as `2h` (the first record appended at or after that time), or `cursor:…` (where an earlier read ended)."
      name: from
      in: query
    until-query:
      schema:
        type: string
        maxLength: 8200
        description: The end position (exclusive), in any form of `from`, whose default becomes `earliest`. It is resolved when the read starts. Partitions that a list of offsets leaves out end at `latest`. The read waits for an offset that does not exist yet. `tombstone` ends a read of exactly one `key` before that key’s next tombstone, or at once if it starts after one.
      required: false
      description: The end position (exclusive), in any form of `from`, whose default becomes `earliest`. It is resolved when the read starts. Partitions that a list of offsets leaves out end at `latest`. The read waits for an offset that does not exist yet. `tombstone` ends a read of exactly one `key` before that key’s next tombstone, or at once if it starts after one.
      name: until
      in: query
    key-query:
      schema:
        type: array
        items:
          type: string
        maxItems: 100
        description: Only records with this key. Repeat it for several keys.
      required: false
      description: Only records with this key. Repeat it for several keys.
      name: key
      in: query
    keyBase64-query:
      schema:
        type: array
        items:
          type: string
        maxItems: 100
        description: Like `key`, for a key that is not UTF-8.
      required: false
      description: Like `key`, for a key that is not UTF-8.
      name: keyBase64
      in: query
    keyPrefix-query:
      schema:
        type: array
        items:
          type: string
        maxItems: 100
        description: Only records whose key begins with this text. It may be repeated, and adds to the records of `key`.
      required: false
      description: Only records whose key begins with this text. It may be repeated, and adds to the records of `key`.
      name: keyPrefix
      in: query
    filter-query:
      schema:
        type: string
        description: Only records that meet all terms of this filter, such as `delay>60 -origin:LAX`.
      required: false
      description: Only records that meet all terms of this filter, such as `delay>60 -origin:LAX`.
      name: filter
      in: query
    schedule-path:
      schema:
        type: string
        pattern: ^\w[\w.:@-]{0,199}$
        description: The name of a schedule.
        example: weekly
      required: true
      description: The name of a schedule.
      name: schedule
      in: path
    webhook-path:
      schema:
        type: string
        pattern: ^\w[\w.-]{0,127}$
        description: The name of a webhook.
        example: shop
      required: true
      description: The name of a webhook.
      name: webhook
      in: path
    broker-path:
      schema:
        type: string
        pattern: ^\d{1,5}$
        description: The id of a broker.
        example: "1"
      required: true
      description: The id of a broker.
      name: broker
      in: path
    producer-gaps-header:
      schema:
        type: boolean
        description: Stores the output of a consumed record once. Producer-Seq then numbers the whole request, may skip numbers, and continues across epochs.
      required: false
      description: Stores the output of a consumed record once. Producer-Seq then numbers the whole request, may skip numbers, and continues across epochs.
      name: producer-gaps
      in: header
    if-match-header:
      schema:
        type: string
        description: Apply the request only if the group still has this ETag.
      required: false
      description: Apply the request only if the group still has this ETag.
      name: if-match
      in: header
    prefix-query:
      schema:
        type: string
        maxLength: 249
        description: List only names with this prefix.
      required: false
      description: List only names with this prefix.
      name: prefix
      in: query
    maxBytes-query:
      schema:
        type: integer
        format: int64
        minimum: 1
        maximum: 4194304
        default: 1048576
        description: The maximum size of the records. The first record is returned even if it is larger.
      required: false
      description: The maximum size of the records. The first record is returned even if it is larger.
      name: maxBytes
      in: query
    key-path:
      schema:
        type: string
        description: "The key, percent-encoded: `a/b` is `a%2Fb`."
        example: ada
      required: true
      description: "The key, percent-encoded: `a/b` is `a%2Fb`."
      name: key
      in: path
    keyEncoding-query:
      schema:
        type: string
        enum:
          - text
          - base64url
        default: text
        description: With `base64url`, the key in the path is in that encoding. Use it for bytes, and for the keys `.` and `..`.
      required: false
      description: With `base64url`, the key in the path is in that encoding. Use it for bytes, and for the keys `.` and `..`.
      name: keyEncoding
      in: query
    partition-query:
      schema:
        type: integer
        format: int64
        minimum: 0
        maximum: 99999
        description: Read only this partition.
      required: false
      description: Read only this partition.
      name: partition
      in: query
    ticket-query:
      schema:
        type: string
        description: From POST /v1/tickets, for clients that cannot send `Authorization`. Such a request is never redirected.
      required: false
      description: From POST /v1/tickets, for clients that cannot send `Authorization`. Such a request is never redirected.
      name: ticket
      in: query
    apiKey-path:
      schema:
        type: string
        pattern: ^(?:[0-9A-Za-z]{12}|anonymous)$
        description: The 12 characters after `synod_key_`, or `anonymous` for callers without credentials.
        example: KijqdREQEUr1
      required: true
      description: The 12 characters after `synod_key_`, or `anonymous` for callers without credentials.
      name: apiKey
      in: path
    issuer-path:
      schema:
        type: string
        pattern: ^[A-Za-z0-9][\w.-]{0,63}$
        description: Your name for the issuer.
        example: backend
      required: true
      description: Your name for the issuer.
      name: issuer
      in: path
    priority-query:
      schema:
        type: integer
        format: int64
        minimum: 0
        maximum: 99999
        description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
      required: false
      description: For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.
      name: priority
      in: query
    record-headers-base64-header:
      schema:
        type: string
        description: Record headers with values of any bytes, as `name=base64, name=base64`. Proxies cannot change the case of these names.
      required: false
      description: Record headers with values of any bytes, as `name=base64, name=base64`. Proxies cannot change the case of these names.
      name: record-headers-base64
      in: header
    record-timestamp-header:
      schema:
        type: string
        description: The producer’s timestamp, in RFC 3339. Readers see it, but the broker does not use it.
      required: false
      description: The producer’s timestamp, in RFC 3339. Readers see it, but the broker does not use it.
      name: record-timestamp
      in: header
    order-query:
      schema:
        type: string
        enum:
          - oldest
          - newest
        default: oldest
        description: "`newest` reads backwards: it returns the records before `from`, whose default becomes `latest`. Repeat it with each cursor."
      required: false
      description: "`newest` reads backwards: it returns the records before `from`, whose default becomes `latest`. Repeat it with each cursor."
      name: order
      in: query
    wait-query:
      schema:
        type: string
        description: "How long to wait if no record is available: `20s`, `500ms`, or a number of seconds. At most `60s`."
        pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
        example: 20s
      required: false
      description: "How long to wait if no record is available: `20s`, `500ms`, or a number of seconds. At most `60s`."
      name: wait
      in: query
    done-query:
      schema:
        type: string
        description: An earlier delivery whose remaining records were processed. May be empty.
      required: false
      description: An earlier delivery whose remaining records were processed. May be empty.
      name: done
      in: query
    failed-query:
      schema:
        type: string
        description: An earlier delivery whose remaining records failed. May be empty.
      required: false
      description: An earlier delivery whose remaining records failed. May be empty.
      name: failed
      in: query
    released-query:
      schema:
        type: string
        description: An earlier delivery whose remaining records are given back without counting an attempt. May be empty.
      required: false
      description: An earlier delivery whose remaining records are given back without counting an attempt. May be empty.
      name: released
      in: query
    delay-query:
      schema:
        type: string
        description: "The time until the next attempt, at most 12 hours. Default: the group’s backoff for `failed`, and `1s` for `released`."
        pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
        example: 10s
      required: false
      description: "The time until the next attempt, at most 12 hours. Default: the group’s backoff for `failed`, and `1s` for `released`."
      name: delay
      in: query
    holdGroup-query:
      schema:
        type: boolean
        description: "Queues only: no worker gets any record until the released ones are due, as after a 429 from an API."
      required: false
      description: "Queues only: no worker gets any record until the released ones are due, as after a 429 from an API."
      name: holdGroup
      in: query
    reason-query:
      schema:
        type: string
        description: Shown to operators. The broker keeps the first 200 bytes.
      required: false
      description: Shown to operators. The broker keeps the first 200 bytes.
      name: reason
      in: query
    park-query:
      schema:
        type: boolean
        description: "Another attempt cannot help: park the record at once."
      required: false
      description: "Another attempt cannot help: park the record at once."
      name: park
      in: query
    mode-query:
      schema:
        type: string
        enum:
          - ordered
          - queue
        description: The mode of a new group (`ordered` if omitted). An existing group with another mode is an error.
        example: queue
      required: false
      description: The mode of a new group (`ordered` if omitted). An existing group with another mode is an error.
      name: mode
      in: query
    create-query:
      schema:
        type: boolean
        description: With `false`, a missing group is an error, and is not created.
      required: false
      description: With `false`, a missing group is an error, and is not created.
      name: create
      in: query
    member-query:
      schema:
        type: string
        pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$
        description: The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.
        example: worker-1
      required: false
      description: The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.
      name: member
      in: query
    state-query:
      schema:
        type: string
        enum:
          - running
          - delayed
          - parked
        description: "`running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator."
        example: delayed
      required: true
      description: "`running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator."
      name: state
      in: query
    operation-path:
      schema:
        type: string
        pattern: ^op\d{1,10}$
        description: The id of an operation.
        example: op7
      required: true
      description: The id of an operation.
      name: operation
      in: path
    owner-path:
      schema:
        type: string
        pattern: ^(?:api-key:[\dA-Za-z]{12}|issuer:[\w.-]{1,64}|anonymous|cluster-secret)$
        description: "`api-key:ID` for an API key and its tokens, `issuer:NAME` for all callers of an issuer, `anonymous` or `cluster-secret`. It need not exist."
        example: api-key:KijqdREQEUr1
      required: true
      description: "`api-key:ID` for an API key and its tokens, `issuer:NAME` for all callers of an issuer, `anonymous` or `cluster-secret`. It need not exist."
      name: owner
      in: path
  headers:
    Location:
      schema:
        type: string
        description: The same URL on that broker.
      required: true
      description: The same URL on that broker.
    Idempotency-Replayed:
      schema:
        type: string
        description: "`true` if an earlier request with this key was already stored."
      required: false
      description: "`true` if an earlier request with this key was already stored."
    Synod-Leader:
      schema:
        type: string
        description: The broker that leads the partition.
      required: false
      description: The broker that leads the partition.
    Record-Slot:
      schema:
        type: string
        description: The Paxos slot that holds the records. Omitted for duplicates, and for several partitions.
      required: false
      description: The Paxos slot that holds the records. Omitted for duplicates, and for several partitions.
    ETag:
      schema:
        type: string
        description: Identifies this revision of the group, for If-Match. Consuming does not change it.
      required: true
      description: Identifies this revision of the group, for If-Match. Consuming does not change it.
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
    Record-Key-Base64:
      schema:
        type: string
        description: Replaces Record-Key if the key is not UTF-8.
      required: false
      description: Replaces Record-Key if the key is not UTF-8.
    Record-Headers-Base64:
      schema:
        type: string
        description: Record headers whose values HTTP cannot carry, as `name=base64, name=base64`. A name that is no token is percent-encoded, and a name alone has a null value.
      required: false
      description: Record headers whose values HTTP cannot carry, as `name=base64, name=base64`. A name that is no token is percent-encoded, and a name alone has a null value.
    Record-Omitted:
      schema:
        type: string
        description: "`key`, `headers` or both, if a Kafka producer gave more than fits here. A page has them."
      required: false
      description: "`key`, `headers` or both, if a Kafka producer gave more than fits here. A page has them."
    Synod-Older-May-Exist:
      schema:
        type: string
        description: "`true` if `from=-N` with a selection stopped searching before it had N matches."
      required: false
      description: "`true` if `from=-N` with a selection stopped searching before it had N matches."
    Synod-Lost:
      schema:
        type: string
        description: The first 100 records of `done` and `failed` that the worker no longer held, as `0@17,0@18`.
      required: false
      description: The first 100 records of `done` and `failed` that the worker no longer held, as `0@17,0@18`.
    Record-Ballot:
      schema:
        type: string
        description: The ballot that first proposed that slot, as `configuration.round.broker`.
      required: false
      description: The ballot that first proposed that slot, as `configuration.round.broker`.
    Set-Cookie:
      schema:
        type: string
        description: "`__Host-synod-` and the start of the cluster’s id. On localhost without TLS, it has no `__Host-`."
      required: false
      description: "`__Host-synod-` and the start of the cluster’s id. On localhost without TLS, it has no `__Host-`."
paths:
  /v1/topics:
    get:
      operationId: listTopics
      tags:
        - topics
      summary: List topics
      description: Lists only the topics that the caller may see. Statistics cost one request to each broker, and can be up to 5 seconds old in a cluster with thousands of partitions. Needs credentials, but no particular grant.
      x-problems:
        - invalid-cursor
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/prefix-query"
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: string
            maxLength: 249
            description: List only names that contain this text, in any case.
          required: false
          description: List only names that contain this text, in any case.
          name: search
          in: query
        - schema:
            type: string
            enum:
              - name
              - activity
              - records
              - size
            default: name
            description: "`activity` (the records of the last 15 minutes), `records` and `size` put the largest first. These values change, so a topic can appear on two pages or on none."
          required: false
          description: "`activity` (the records of the last 15 minutes), `records` and `size` put the largest first. These values change, so a topic can appear on two pages or on none."
          name: sort
          in: query
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "false"
            description: "`true` adds `stats` to each topic, and `totals` to the page."
          required: false
          description: "`true` adds `stats` to each topic, and `totals` to the page."
          name: stats
          in: query
        - schema:
            type: string
            enum:
              - local
              - linearizable
            default: local
            description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          required: false
          description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          name: consistency
          in: query
      responses:
        "200":
          description: A page of topics.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TopicList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}:
    put:
      operationId: createTopic
      tags:
        - topics
      summary: Create a topic, or make it match the body
      description: "An existing topic keeps what the body omits. A change that is impossible, or could delete records, gets 409. To make sure that a topic exists without ever changing it, send `If-None-Match: *`. Needs `manage:{topic}`."
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - topic-config-differs
        - already-exists
        - etag-mismatch
        - topic-not-found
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
        - schema:
            type: string
            description: Apply the request only if the topic still has this ETag.
          required: false
          description: Apply the request only if the topic still has this ETag.
          name: if-match
          in: header
        - $ref: "#/components/parameters/if-none-match-header"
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
          description: The topic existed, and now matches.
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
        "201":
          description: Created.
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
    get:
      operationId: getTopic
      tags:
        - topics
      summary: Show a topic with the live state of its partitions
      description: The partition leaders report the live state; values that do not arrive in time are omitted. The topic and its settings come from this broker’s metadata, unless `consistency` is `linearizable`. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            enum:
              - local
              - linearizable
            default: local
            description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          required: false
          description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          name: consistency
          in: query
      responses:
        "200":
          description: The topic.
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
    patch:
      operationId: updateTopic
      tags:
        - topics
      summary: Change a topic’s settings or add partitions
      description: "A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it. A `schema` is replaced as a whole. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - etag-mismatch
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
        - schema:
            type: string
            description: Apply the request only if the topic still has this ETag.
          required: false
          description: Apply the request only if the topic still has this ETag.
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
    delete:
      operationId: deleteTopic
      tags:
        - topics
      summary: Delete a topic and its records
      description: This cannot be undone. A later topic with the same name is a different topic. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - etag-mismatch
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            description: Apply the request only if the topic still has this ETag.
          required: false
          description: Apply the request only if the topic still has this ETag.
          name: if-match
          in: header
      responses:
        "204":
          description: Deleted. Disk space is reclaimed in the background.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/records:
    post:
      operationId: produceRecord
      tags:
        - records
      summary: "Append one record: the body is the value"
      description: Accepts any bytes and stores the content type with the record. A body with a JSON content type must be valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers named `Record-Header-<name>` become record headers, and so do `traceparent`, `tracestate` and `ce-*`. The broker responds once a majority has the record on disk. With `delay` or `at` it stores a schedule instead, and appends the record exactly once when it is due. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - too-many-schedules
        - clocks-disagree
        - transactions-disabled
        - invalid-field
        - malformed-json
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            description: Records with the same key stay in one partition, in order, until partitions are added.
          required: false
          description: Records with the same key stay in one partition, in order, until partitions are added.
          name: key
          in: query
        - schema:
            type: string
            description: "Instead of `key`: any bytes, in base64."
          required: false
          description: "Instead of `key`: any bytes, in base64."
          name: keyBase64
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: The target partition. By default it is chosen by key, or round-robin.
          required: false
          description: The target partition. By default it is chosen by key, or round-robin.
          name: partition
          in: query
        - $ref: "#/components/parameters/priority-query"
        - schema:
            type: string
            pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
            description: Append the record after this time, such as `30s`, `10m`, `1h30m` or `7d`.
          required: false
          description: Append the record after this time, such as `30s`, `10m`, `1h30m` or `7d`.
          name: delay
          in: query
        - schema:
            type: string
            format: date-time
            description: Append the record at this time, within 10 years. A time in the past means now.
          required: false
          description: Append the record at this time, within 10 years. A time in the past means now.
          name: at
          in: query
        - $ref: "#/components/parameters/acks-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/idempotency-key-header"
        - $ref: "#/components/parameters/producer-id-header"
        - $ref: "#/components/parameters/producer-epoch-header"
        - $ref: "#/components/parameters/producer-seq-header"
        - $ref: "#/components/parameters/producer-gaps-header"
        - $ref: "#/components/parameters/expected-offset-header"
        - $ref: "#/components/parameters/record-headers-base64-header"
        - $ref: "#/components/parameters/record-timestamp-header"
      requestBody:
        description: The value. With another Content-Type, it may be text or any bytes. A generated client sends those in a batch.
        required: true
        content:
          application/json:
            example:
              amount: 12
            schema: {}
      responses:
        "200":
          description: An earlier attempt was already stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ProduceReceipt"
        "201":
          description: Stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ProduceReceipt"
        "202":
          description: Scheduled.
          headers:
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ProduceReceipt"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: readTopic
      tags:
        - records
      summary: Read a page of records from all partitions
      description: Pages visit the partitions round-robin. Records of different partitions have no defined order. Pass the returned cursor as `from=cursor:…` to get the next page. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/from-query"
        - $ref: "#/components/parameters/until-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/key-query"
        - $ref: "#/components/parameters/keyBase64-query"
        - $ref: "#/components/parameters/keyPrefix-query"
        - $ref: "#/components/parameters/filter-query"
        - $ref: "#/components/parameters/order-query"
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: The maximum number of records.
          required: false
          description: The maximum number of records.
          name: limit
          in: query
        - $ref: "#/components/parameters/maxBytes-query"
        - $ref: "#/components/parameters/wait-query"
        - $ref: "#/components/parameters/read-after-header"
      responses:
        "200":
          description: The page; it may be empty.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TopicPage"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/batches:
    post:
      operationId: produceBatch
      tags:
        - records
      summary: Append up to 1,000 records
      description: The records for each partition are stored atomically. If only some partitions succeed, the response is the problem `partial-append`, whose `results` hold a receipt or a problem for each record. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - key-index-required
        - key-index-behind
        - replica-behind
        - replica-damaged
        - key-changed
        - partial-append
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/acks-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/idempotency-key-header"
        - $ref: "#/components/parameters/producer-id-header"
        - $ref: "#/components/parameters/producer-epoch-header"
        - $ref: "#/components/parameters/producer-seq-header"
        - $ref: "#/components/parameters/producer-gaps-header"
        - $ref: "#/components/parameters/expected-offset-header"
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
          description: An earlier attempt was already stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        "201":
          description: Stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/ingest:
    post:
      operationId: ingestRecords
      tags:
        - records
      summary: Append a stream of records, one per line
      description: 'Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt per record, in order, sent once a majority has the record on disk. The last line is `{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of receipts) and `line` (the first line without a receipt), and the broker then aborts the connection. A problem before the first receipt is a normal error response. Read the receipts while you send, or the broker stops reading. Producer-Seq and Expected-Offset increase with each line and require all lines to go to one partition. With an Idempotency-Key you can retry from the first line: stored lines return their receipts, new lines are stored, and a changed line ends the ingest with `idempotency-key-reused`. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.'
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - partial-append
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/acks-query"
        - $ref: "#/components/parameters/redirect-query"
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            default: "true"
            description: "`false` responds only at the end, with the last line or an error response. Use it with clients and proxies that cannot read while they send."
          required: false
          description: "`false` responds only at the end, with the last line or an error response. Use it with clients and proxies that cannot read while they send."
          name: receipts
          in: query
        - $ref: "#/components/parameters/idempotency-key-header"
        - $ref: "#/components/parameters/producer-id-header"
        - $ref: "#/components/parameters/producer-epoch-header"
        - $ref: "#/components/parameters/producer-seq-header"
        - $ref: "#/components/parameters/expected-offset-header"
      requestBody:
        description: One RecordInput per line. The type `application/x-ndjson` is accepted too.
        required: true
        content:
          application/octet-stream:
            example: |
              {"key":"ada","value":{"amount":12}}
              {"text":"hello"}
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: One receipt per line, then a final line.
          content:
            application/x-ndjson:
              schema:
                type: string
                format: binary
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/lines:
    post:
      operationId: produceLines
      tags:
        - records
      summary: Append plain lines, as log shippers send them
      description: "Each line that is not blank becomes the value of a record, byte for byte. With `application/json`, so does each value, or each element of an array. `Content-Encoding: gzip` is accepted. A body has at most 10 MiB and 250,000 lines after decompression. Invalid JSON is stored as text, and a line that is too long in pieces. The broker responds once all records are stored. Every error that may pass has status 503 or 429, also `topic-full` and `topic-closed`. Some lines may be stored by then, and a retry without an Idempotency-Key stores them again. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys."
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - batch-too-large
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            maxLength: 256
            pattern: ^(?:\/(?:[^/~]|~[01])*)+$
            description: A JSON pointer to the key in each line, such as `/host`. A line without that field has no key.
          required: false
          description: A JSON pointer to the key in each line, such as `/host`. A line without that field has no key.
          name: key
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: The target partition. By default it is chosen by key, or round-robin.
          required: false
          description: The target partition. By default it is chosen by key, or round-robin.
          name: partition
          in: query
        - $ref: "#/components/parameters/priority-query"
        - $ref: "#/components/parameters/acks-query"
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: Makes retries of this request safe for 10 minutes.
          required: false
          description: Makes retries of this request safe for 10 minutes.
          name: idempotency-key
          in: header
      requestBody:
        description: The values. With `application/x-ndjson` or `text/plain`, send one per line.
        required: true
        content:
          application/json:
            example:
              - host: web-1
                message: started
              - host: web-2
            schema:
              type: array
              items: {}
      responses:
        "200":
          description: An earlier attempt was already stored, or the body has no lines.
          headers:
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LinesReceipt"
        "201":
          description: Stored.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LinesReceipt"
        default:
          $ref: "#/components/responses/Problem"
  /v1/transactions:
    post:
      operationId: runTransaction
      tags:
        - transactions
      summary: Append to several topics and acknowledge their input, all or nothing
      description: Stores up to 1,000 records in up to 100 partitions, and acknowledges records of consumer groups. No reader gets a record before the commit. After any error but `outcome-unknown`, nothing has taken effect. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys, for each topic, and `read:{topic}` and `join:{group}` for each group.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - group-not-found
        - invalid-delivery
        - delivery-lost
        - offset-out-of-range
        - replica-behind
        - transaction-ended
        - transaction-busy
        - transactions-disabled
        - too-many-transactions
        - too-many-partitions
        - idempotency-key-reused
        - key-required
        - schema-mismatch
        - key-misplaced
        - record-too-large
        - topic-closed
        - topic-read-only
        - topic-full
        - disk-full
        - not-enough-in-sync
        - upgrade-unfinished
      parameters:
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: Makes retries of this request by this caller safe for 10 minutes.
          required: false
          description: Makes retries of this request by this caller safe for 10 minutes.
          name: idempotency-key
          in: header
      requestBody:
        required: true
        content:
          application/json:
            example:
              records:
                - topic: invoices
                  key: "7"
                  value:
                    amount: 12
                - topic: mail
                  text: Thank you
            schema:
              $ref: "#/components/schemas/Transaction"
      responses:
        "200":
          description: An earlier attempt was already committed.
          headers:
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        "201":
          description: Committed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BatchReceipt"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: listTransactions
      tags:
        - transactions
      summary: List the transactions that have not ended
      description: They hold back the readers of their partitions. A caller sees its own, those of the ids that it has `transact` for, and those in the topics that it may manage. With `observe` it sees all. Needs credentials, but no particular grant.
      x-problems:
        - invalid-cursor
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: string
            pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
            description: List only those that write to this topic, or have sent offsets for one of its groups.
            example: orders
          required: false
          description: List only those that write to this topic, or have sent offsets for one of its groups.
          name: topic
          in: query
      responses:
        "200":
          description: A page of transactions.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OpenTransactionList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/transactions/{transaction}/abort:
    post:
      operationId: abortTransaction
      tags:
        - transactions
      summary: Abort an open transaction
      description: No reader gets its records, and the readers behind it go on. Its producer gets the same error as after a timeout. The caller must own it, or have `transact` for its id, `manage` for one of its topics, or `operate`. Needs credentials, but no particular grant.
      x-problems:
        - not-found
        - transaction-ended
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - schema:
            type: string
            pattern: ^[\da-z]{1,11}-\d{1,16}$
            description: Names one transaction, and never a later one.
            example: 8x2k1f9a3c-17
          required: true
          description: Names one transaction, and never a later one.
          name: transaction
          in: path
      responses:
        "200":
          description: Aborted.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OpenTransaction"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/schedules/{schedule}:
    put:
      operationId: putSchedule
      tags:
        - schedules
      summary: Create or replace a named schedule
      description: The record is checked now, and is appended exactly once when it is due, or at each turn of `cron`. After an outage, a recurring schedule makes up for one turn only. Replacing a schedule before it is due postpones it. Needs `produce:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - partition-stopped
        - outcome-unknown
        - not-enough-in-sync
        - disk-full
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - partition-not-found
        - too-many-schedules
        - clocks-disagree
        - transactions-disabled
        - too-many-partitions
        - already-exists
        - idempotency-key-reused
        - key-required
        - schema-mismatch
        - key-misplaced
        - record-too-large
        - topic-closed
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/schedule-path"
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: Makes retries of this request safe until 10 minutes after the schedule has ended.
          required: false
          description: Makes retries of this request safe until 10 minutes after the schedule has ended.
          name: idempotency-key
          in: header
        - $ref: "#/components/parameters/if-none-match-header"
      requestBody:
        required: true
        content:
          application/json:
            example:
              cron: 0 9 * * MON
              timeZone: Europe/Berlin
              value:
                report: sales
            schema:
              $ref: "#/components/schemas/ScheduleInput"
      responses:
        "200":
          description: Replaced, or an earlier attempt was already stored.
          headers:
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleReceipt"
        "201":
          description: Created.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleReceipt"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: getSchedule
      tags:
        - schedules
      summary: Show a schedule
      description: A schedule without `cron` is gone once its record is appended. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - schedule-not-found
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/schedule-path"
      responses:
        "200":
          description: The schedule.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Schedule"
        default:
          $ref: "#/components/responses/Problem"
    patch:
      operationId: updateSchedule
      tags:
        - schedules
      summary: Change when a schedule is due
      description: It keeps its record. A recurring schedule has its next turn at that time, and then follows `cron` again. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - partition-stopped
        - outcome-unknown
        - not-enough-in-sync
        - disk-full
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - schedule-not-found
        - clocks-disagree
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/schedule-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              delay: 2h
            schema:
              $ref: "#/components/schemas/ScheduleChange"
      responses:
        "200":
          description: It is due at the new time.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleReceipt"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: cancelSchedule
      tags:
        - schedules
      summary: Cancel a schedule
      description: After `cancelled`, the schedule appends no further record. The cluster remembers for 10 minutes how a schedule has ended, so the request is safe to repeat. After that it is not found. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - partition-stopped
        - outcome-unknown
        - not-enough-in-sync
        - disk-full
        - schedule-not-found
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/schedule-path"
      responses:
        "200":
          description: The schedule has ended.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleCancellation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/schedules:
    get:
      operationId: listSchedules
      tags:
        - schedules
      summary: List the schedules of a topic by due time
      description: "A page may be short or empty: only a missing `nextPageToken` marks the end. A schedule whose time changes between two pages moves in the list, so it may appear twice, or without `complete` not at all. Needs `read:{topic}`, or `produce:{topic}`, or `manage:{topic}`, or `observe`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - invalid-cursor
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/prefix-query"
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: string
            maxLength: 4096
            description: List only those whose record has a key with this prefix. It needs the right to read.
          required: false
          description: List only those whose record has a key with this prefix. It needs the right to read.
          name: keyPrefix
          in: query
        - schema:
            type: boolean
            description: "`true` lists only those with `cron`."
          required: false
          description: "`true` lists only those with `cron`."
          name: recurring
          in: query
        - schema:
            type: boolean
            description: "`true` gives each record as `encoded`, for an exact copy. It needs the right to read."
          required: false
          description: "`true` gives each record as `encoded`, for an exact copy. It needs the right to read."
          name: encoded
          in: query
        - schema:
            type: boolean
            description: "`true` adds pages at the end, with the schedules that have changed since the first page. The later item of a name is the newer one."
          required: false
          description: "`true` adds pages at the end, with the schedules that have changed since the first page. The later item of a name is the newer one."
          name: complete
          in: query
      responses:
        "200":
          description: The page.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/schedules/{schedule}/run:
    post:
      operationId: runSchedule
      tags:
        - schedules
      summary: Make a schedule due now
      description: Its record is appended at once. A recurring schedule then continues with its next turn. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
        - partition-stopped
        - outcome-unknown
        - not-enough-in-sync
        - disk-full
        - schedule-not-found
        - clocks-disagree
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/schedule-path"
      responses:
        "202":
          description: It is due.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ScheduleReceipt"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/records:
    get:
      operationId: readPage
      tags:
        - records
      summary: Read a page of records
      description: "Returns only committed records. A start position that was trimmed or does not exist yet is an error: the broker never starts somewhere else. A complete page between two offsets has an ETag and omits the high watermark. If one end is a cursor, which names the topic’s history, the page is also `immutable`. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys."
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - $ref: "#/components/parameters/from-query"
        - $ref: "#/components/parameters/until-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/key-query"
        - $ref: "#/components/parameters/keyBase64-query"
        - $ref: "#/components/parameters/keyPrefix-query"
        - $ref: "#/components/parameters/filter-query"
        - $ref: "#/components/parameters/order-query"
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: The maximum number of records.
          required: false
          description: The maximum number of records.
          name: limit
          in: query
        - $ref: "#/components/parameters/maxBytes-query"
        - $ref: "#/components/parameters/wait-query"
        - $ref: "#/components/parameters/read-after-header"
        - schema:
            type: string
            description: The ETag of a cached response.
          required: false
          description: The ETag of a cached response.
          name: if-none-match
          in: header
      responses:
        "200":
          description: The page; it may be empty.
          headers:
            ETag:
              schema:
                type: string
                description: Present if the response never changes.
              required: false
              description: Present if the response never changes.
            Cache-Control:
              $ref: "#/components/headers/Cache-Control"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Page"
        "304":
          description: The cached response is still valid.
          headers:
            ETag:
              schema:
                type: string
                description: Present if the response never changes.
              required: false
              description: Present if the response never changes.
            Cache-Control:
              $ref: "#/components/headers/Cache-Control"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/records/{offset}:
    get:
      operationId: readRecord
      tags:
        - records
      summary: Read the value of one record as it was produced
      description: The response has the producer’s content type. Record headers are returned as `Record-Header-<name>`, except `traceparent`, `tracestate` and `ce-*`, which keep their names. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - record-removed
        - offset-trimmed
        - offset-out-of-range
        - no-leader
        - no-quorum
        - replica-behind
        - replica-damaged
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
            description: The offset of a record.
            example: 0
          required: true
          description: The offset of a record.
          name: offset
          in: path
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/read-after-header"
        - schema:
            type: string
            description: The ETag of a cached response.
          required: false
          description: The ETag of a cached response.
          name: if-none-match
          in: header
      responses:
        "200":
          description: The value.
          headers:
            ETag:
              schema:
                type: string
                description: Present if the response never changes.
              required: false
              description: Present if the response never changes.
            Cache-Control:
              $ref: "#/components/headers/Cache-Control"
            Record-Offset:
              $ref: "#/components/headers/Record-Offset"
            Record-Partition:
              $ref: "#/components/headers/Record-Partition"
            Record-Timestamp:
              $ref: "#/components/headers/Record-Timestamp"
            Record-Key:
              $ref: "#/components/headers/Record-Key"
            Record-Key-Base64:
              $ref: "#/components/headers/Record-Key-Base64"
            Record-Headers-Base64:
              $ref: "#/components/headers/Record-Headers-Base64"
            Record-Omitted:
              $ref: "#/components/headers/Record-Omitted"
            Record-Slot:
              schema:
                type: string
                description: The Paxos slot that holds the record.
              required: false
              description: The Paxos slot that holds the record.
            Record-Ballot:
              $ref: "#/components/headers/Record-Ballot"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "204":
          description: "The record is a tombstone: it has no value."
          headers:
            Record-Slot:
              schema:
                type: string
                description: The Paxos slot that holds the record.
              required: false
              description: The Paxos slot that holds the record.
            Record-Ballot:
              $ref: "#/components/headers/Record-Ballot"
        "304":
          description: The cached response is still valid.
          headers:
            ETag:
              schema:
                type: string
                description: Present if the response never changes.
              required: false
              description: Present if the response never changes.
            Cache-Control:
              $ref: "#/components/headers/Cache-Control"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/values:
    get:
      operationId: listValues
      tags:
        - values
      summary: List the latest record of each key
      description: "All pages show the topic as it was at the first page, in the order of partitions and offsets. Deleted keys are left out. A page may be short or empty: only a missing `nextPageToken` marks the end. The topic needs `keyIndex`. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys."
      x-problems:
        - topic-not-found
        - topic-deleted
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
        - key-index-required
        - key-index-behind
        - key-misplaced
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - schema:
            type: string
            maxLength: 4096
            description: List only keys with this prefix.
          required: false
          description: List only keys with this prefix.
          name: keyPrefix
          in: query
        - schema:
            type: string
            maxLength: 8224
            description: The `nextPageToken` of the previous page. Repeat `keyPrefix` with it.
          required: false
          description: The `nextPageToken` of the previous page. Repeat `keyPrefix` with it.
          name: pageToken
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 100
            description: The maximum number of records.
          required: false
          description: The maximum number of records.
          name: limit
          in: query
        - $ref: "#/components/parameters/maxBytes-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/read-after-header"
      responses:
        "200":
          description: The page.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ValueList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/values/{key}:
    get:
      operationId: getValue
      tags:
        - values
      summary: Read the latest value of a key
      description: Responds as the read of one record does. After a tombstone, the key has no value. The topic needs `keyIndex`. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - key-index-required
        - key-index-behind
        - key-misplaced
        - replica-behind
        - replica-damaged
        - key-not-found
        - offset-out-of-range
        - no-leader
        - no-quorum
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/key-path"
        - $ref: "#/components/parameters/keyEncoding-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/read-after-header"
        - schema:
            type: string
            description: The ETag of a cached response.
          required: false
          description: The ETag of a cached response.
          name: if-none-match
          in: header
      responses:
        "200":
          description: The value.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this value of the key, for If-Match.
              required: false
              description: Identifies this value of the key, for If-Match.
            Record-Offset:
              $ref: "#/components/headers/Record-Offset"
            Record-Partition:
              $ref: "#/components/headers/Record-Partition"
            Record-Timestamp:
              $ref: "#/components/headers/Record-Timestamp"
            Record-Key:
              $ref: "#/components/headers/Record-Key"
            Record-Key-Base64:
              $ref: "#/components/headers/Record-Key-Base64"
            Record-Headers-Base64:
              $ref: "#/components/headers/Record-Headers-Base64"
            Record-Omitted:
              $ref: "#/components/headers/Record-Omitted"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "304":
          description: The key still has the value with that ETag.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this value of the key, for If-Match.
              required: false
              description: Identifies this value of the key, for If-Match.
        default:
          $ref: "#/components/responses/Problem"
    put:
      operationId: putValue
      tags:
        - values
      summary: "Set the value of a key: the body is the value"
      description: Appends a record, as a produce does. The topic needs `keyIndex`. If a condition does not hold, the response is 412, with the current ETag if the key has a value. A retry with the same Idempotency-Key gets the first receipt. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - key-index-required
        - key-index-behind
        - replica-behind
        - replica-damaged
        - key-changed
        - malformed-json
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/key-path"
        - $ref: "#/components/parameters/keyEncoding-query"
        - $ref: "#/components/parameters/acks-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/idempotency-key-header"
        - $ref: "#/components/parameters/producer-id-header"
        - $ref: "#/components/parameters/producer-epoch-header"
        - $ref: "#/components/parameters/producer-seq-header"
        - $ref: "#/components/parameters/producer-gaps-header"
        - $ref: "#/components/parameters/expected-offset-header"
        - schema:
            type: string
            description: Write only if the key still has the value with this ETag. `*` stands for any value.
          required: false
          description: Write only if the key still has the value with this ETag. `*` stands for any value.
          name: if-match
          in: header
        - $ref: "#/components/parameters/if-none-match-header"
        - $ref: "#/components/parameters/record-headers-base64-header"
        - $ref: "#/components/parameters/record-timestamp-header"
      requestBody:
        description: The value. With another Content-Type, it may be text or any bytes. A generated client sends those in a batch.
        required: true
        content:
          application/json:
            example:
              amount: 12
            schema: {}
      responses:
        "200":
          description: An earlier attempt was already stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            ETag:
              schema:
                type: string
                description: Identifies this value of the key, for If-Match.
              required: false
              description: Identifies this value of the key, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Receipt"
        "201":
          description: Stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
            ETag:
              schema:
                type: string
                description: Identifies this value of the key, for If-Match.
              required: false
              description: Identifies this value of the key, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Receipt"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: deleteValue
      tags:
        - values
      summary: Delete the value of a key
      description: Appends a tombstone. The key’s earlier records stay until they are compacted, trimmed or erased. If a condition does not hold, the response is 412, with the current ETag if the key has a value. A retry with the same Idempotency-Key gets the first receipt. Needs `produce:{topic}`, or `produce:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - producer-fenced
        - too-many-partitions
        - sequence-gap
        - key-required
        - schema-mismatch
        - topic-closed
        - topic-read-only
        - offset-mismatch
        - key-misplaced
        - record-too-large
        - unsupported-media-type
        - idempotency-key-reused
        - no-leader
        - no-quorum
        - upgrade-unfinished
        - not-enough-in-sync
        - outcome-unknown
        - topic-full
        - disk-full
        - key-index-required
        - key-index-behind
        - replica-behind
        - replica-damaged
        - key-changed
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/key-path"
        - $ref: "#/components/parameters/keyEncoding-query"
        - $ref: "#/components/parameters/acks-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/idempotency-key-header"
        - $ref: "#/components/parameters/producer-id-header"
        - $ref: "#/components/parameters/producer-epoch-header"
        - $ref: "#/components/parameters/producer-seq-header"
        - $ref: "#/components/parameters/producer-gaps-header"
        - $ref: "#/components/parameters/expected-offset-header"
        - schema:
            type: string
            description: Write only if the key still has the value with this ETag. `*` stands for any value.
          required: false
          description: Write only if the key still has the value with this ETag. `*` stands for any value.
          name: if-match
          in: header
        - $ref: "#/components/parameters/if-none-match-header"
      responses:
        "200":
          description: The tombstone is stored.
          headers:
            Synod-Leader:
              $ref: "#/components/headers/Synod-Leader"
            Record-Slot:
              $ref: "#/components/headers/Record-Slot"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Receipt"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/stream:
    get:
      operationId: streamTopic
      tags:
        - records
      summary: Read records as they arrive, one JSON object per line
      description: 'Each line is a `Record`. Skip blank lines: the broker sends one after every 15 idle seconds. If the stream fails after it has started, the broker sends `{"problem": …}` and aborts the connection. A complete stream, up to `until` or to the last record of a closed topic, ends with `{"end": EndReason, "cursor": …}`. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.'
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/from-query"
        - $ref: "#/components/parameters/until-query"
        - $ref: "#/components/parameters/partition-query"
        - $ref: "#/components/parameters/key-query"
        - $ref: "#/components/parameters/keyBase64-query"
        - $ref: "#/components/parameters/keyPrefix-query"
        - $ref: "#/components/parameters/filter-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/read-after-header"
      responses:
        "200":
          description: The records.
          headers:
            Synod-Older-May-Exist:
              $ref: "#/components/headers/Synod-Older-May-Exist"
          content:
            application/x-ndjson:
              schema:
                type: string
                format: binary
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/events:
    get:
      operationId: followEvents
      tags:
        - records
      summary: Read records as they arrive, as server-sent events
      description: For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser that reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle seconds. If the records at the cursor are gone, a `reset` event gives the `reason` (and after a trim, the number `lost`), and the stream continues at the earliest record. A failure ends the stream with a `problem` event. If `Accept` includes `text/event-stream`, a transient failure or a missing topic is always reported that way, with status 200, because any other status stops an EventSource permanently. At `until`, or after the last record of a closed topic, an `end` event has `end` (an `EndReason`) and `cursor`. If `from=-N` with a selection stopped searching before it had N matches, an `older` event with `olderMayExist` and `cursor` comes first. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/from-query"
        - $ref: "#/components/parameters/until-query"
        - $ref: "#/components/parameters/partition-query"
        - $ref: "#/components/parameters/key-query"
        - $ref: "#/components/parameters/keyBase64-query"
        - $ref: "#/components/parameters/keyPrefix-query"
        - $ref: "#/components/parameters/filter-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/ticket-query"
        - schema:
            type: string
            maxLength: 16400
            description: Last-Event-ID for EventSource polyfills. The header takes precedence.
          required: false
          description: Last-Event-ID for EventSource polyfills. The header takes precedence.
          x-go-name: LastEventIdQuery
          name: lastEventId
          in: query
        - $ref: "#/components/parameters/read-after-header"
        - schema:
            type: string
            description: The id of the last event received. Overrides `from`.
          required: false
          description: The id of the last event received. Overrides `from`.
          name: last-event-id
          in: header
      responses:
        "200":
          description: The events.
          headers:
            Synod-Older-May-Exist:
              $ref: "#/components/headers/Synod-Older-May-Exist"
          content:
            text/event-stream:
              schema:
                type: string
        "204":
          description: The last event was `end`. This status stops an EventSource.
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/subscribe:
    get:
      operationId: subscribeTopic
      tags:
        - records
      summary: "Subscribe over WebSocket: each text frame is one record as JSON"
      description: A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a problem. At `until`, or after the last record of a closed topic, the socket closes with code 1000 and an `EndReason`. Needs `read:{topic}`, or `read:{topic}/{key}` for some keys.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - upgrade-required
        - invalid-offset
        - invalid-cursor
        - history-lost
        - offset-trimmed
        - offset-out-of-range
        - search-too-long
        - no-leader
        - no-quorum
        - partition-stopped
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - upgrade-unfinished
        - group-not-found
        - group-config-differs
        - too-many-groups
        - topic-restoring
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/from-query"
        - $ref: "#/components/parameters/until-query"
        - $ref: "#/components/parameters/partition-query"
        - $ref: "#/components/parameters/key-query"
        - $ref: "#/components/parameters/keyBase64-query"
        - $ref: "#/components/parameters/keyPrefix-query"
        - $ref: "#/components/parameters/filter-query"
        - $ref: "#/components/parameters/consistency-query"
        - $ref: "#/components/parameters/redirect-query"
        - $ref: "#/components/parameters/ticket-query"
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            description: Send arrays of up to this many records per frame.
          required: false
          description: Send arrays of up to this many records per frame.
          name: batch
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1024
            maximum: 8388608
            description: "The maximum frame size. A larger record is replaced by a reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch it from."
          required: false
          description: "The maximum frame size. A larger record is replaced by a reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch it from."
          name: maxBytes
          in: query
        - schema:
            type: string
            enum:
              - only
            description: "`only` sends the values without metadata."
          required: false
          description: "`only` sends the values without metadata."
          name: values
          in: query
        - schema:
            type: string
            pattern: ^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$
            description: The name of a consumer group, with at most 255 bytes.
            example: mailer
          required: false
          description: Shares the records with the other subscribers of this consumer group. A record is acknowledged when the client has received it. A new group starts at `from`, by default at the earliest record.
          name: group
          in: query
        - schema:
            $ref: "#/components/schemas/GroupMode"
          required: false
          description: "The mode of the group. Default for a new group: ordered."
          name: mode
          in: query
        - schema:
            type: string
            pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$
            description: The name of a worker. In an ordered group it identifies the member, and in a queue it is only shown.
            example: worker-1
          required: false
          description: A member with a name keeps its partitions for one lease after it disconnects.
          name: member
          in: query
        - $ref: "#/components/parameters/read-after-header"
      responses:
        "101":
          description: The connection is upgraded to WebSocket.
          headers:
            Synod-Older-May-Exist:
              $ref: "#/components/headers/Synod-Older-May-Exist"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/ws:
    get:
      operationId: openSession
      tags:
        - records
      summary: "Open a WebSocket session: many subscriptions and produces on one socket"
      description: A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is `synod.v1.json` (the default) or `synod.v1.bin`. A session that opens without credentials can send them in an `auth` frame.
      x-problems:
        - upgrade-required
      security:
        - bearer: []
        - {}
      parameters:
        - $ref: "#/components/parameters/ticket-query"
      responses:
        "101":
          description: The connection is upgraded to WebSocket.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/offsets:
    get:
      operationId: getOffsets
      tags:
        - topics
      summary: Show the offset range of a partition, and resolve a position
      description: Both ends can change at any time. A replica responds with the offsets that it knows are committed, unless `consistency` is `linearizable`. Needs `read:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - invalid-offset
        - invalid-cursor
        - no-leader
        - no-quorum
        - replica-behind
        - archive-unavailable
        - archive-damaged
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
        - schema:
            type: string
            maxLength: 8200
            description: "The position to resolve: `earliest`, `latest`, an offset, `-N` (the last N records), a time, an age such as `2h` (the first record appended at or after that time), or `cursor:…`."
            example: 2026-01-31T12:00:00Z
          required: false
          description: "The position to resolve: `earliest`, `latest`, an offset, `-N` (the last N records), a time, an age such as `2h` (the first record appended at or after that time), or `cursor:…`."
          name: at
          in: query
        - schema:
            type: string
            enum:
              - local
              - linearizable
            default: local
            description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          required: false
          description: "`linearizable` checks with a majority first, so the result is at least as recent as every earlier response."
          name: consistency
          in: query
        - $ref: "#/components/parameters/redirect-query"
      responses:
        "200":
          description: The offsets.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Offsets"
        "307":
          description: Another broker leads all partitions of the request.
          headers:
            Location:
              $ref: "#/components/headers/Location"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/leader:
    post:
      operationId: moveLeader
      tags:
        - topics
      summary: Transfer the leadership of a partition
      description: Responds once the transfer has started. The transfer takes milliseconds, and requests wait for it instead of failing. Does nothing if the target already leads. Returns 503 if the target is out of sync or shutting down. Needs `operate`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - not-a-replica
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
              broker: "2"
            schema:
              $ref: "#/components/schemas/LeaderMove"
      responses:
        "202":
          description: The transfer has started.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LeaderMove"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/trim:
    post:
      operationId: trimPartition
      tags:
        - topics
      summary: Delete the oldest records of a partition
      description: Makes the records below the offset unreadable on all brokers. The remaining records keep their offsets. Disk space is reclaimed in the background, up to the last checkpoint below the offset; each trim adds a checkpoint at the end of the log. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - offset-out-of-range
        - not-enough-in-sync
        - replica-damaged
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
              beforeOffset: 17
            schema:
              $ref: "#/components/schemas/Trim"
      responses:
        "200":
          description: Trimmed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Trimmed"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/files:
    get:
      operationId: listFiles
      tags:
        - topics
      summary: List the Parquet files of a topic’s archive
      description: Sorted by partition and offset. The files have each archived record once, which a listing of their folder does not promise. A page can be short or empty although more follow. Needs `read:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - invalid-cursor
        - archive-unavailable
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: integer
            format: int64
            minimum: 0
            maximum: 99999
            description: List only this partition.
          required: false
          description: List only this partition.
          name: partition
          in: query
        - schema:
            type: boolean
            description: Download and check each file, and look for unknown ones. It needs `manage` too, and counts as reading the files.
          required: false
          description: Download and check each file, and look for unknown ones. It needs `manage` too, and counts as reading the files.
          name: verify
          in: query
      responses:
        "200":
          description: A page of the files.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ArchiveFileList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/archive:
    get:
      operationId: getArchive
      tags:
        - cluster
      summary: Show the archive, as each broker sees it
      description: Each broker checks its target, without writing to it. Needs `observe`.
      x-problems:
        - no-leader
        - no-quorum
      responses:
        "200":
          description: The archive.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Archive"
        default:
          $ref: "#/components/responses/Problem"
    patch:
      operationId: updateArchive
      tags:
        - cluster
      summary: Pause or resume the deletion of archived files
      description: During a pause, uploads and reads go on, and erasures wait. An unsafe recovery pauses deletions too, and so do a start on copies of the data folders, and another cluster that uses the same files. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - archive-unavailable
        - replica-behind
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            example:
              deletionsPaused: false
            schema:
              $ref: "#/components/schemas/ArchiveChange"
      responses:
        "200":
          description: Changed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Archive"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/next:
    post:
      operationId: fetchNext
      tags:
        - groups
      summary: Settle the previous record and lease the next one
      description: "A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or `failed`. A record that is not settled within its lease is delivered again. The first call creates the group, unless `autoCreateGroups` is off. Needs `read:{topic}` and `join:{group}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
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
        - invalid-delivery
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/done-query"
        - $ref: "#/components/parameters/failed-query"
        - $ref: "#/components/parameters/released-query"
        - $ref: "#/components/parameters/delay-query"
        - $ref: "#/components/parameters/holdGroup-query"
        - $ref: "#/components/parameters/reason-query"
        - $ref: "#/components/parameters/park-query"
        - schema:
            type: string
            description: "How long to wait for a record. Default: `20s`. At most `60s`."
            pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
            example: 20s
          required: false
          description: "How long to wait for a record. Default: `20s`. At most `60s`."
          name: wait
          in: query
        - $ref: "#/components/parameters/mode-query"
        - schema:
            type: string
            description: "Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it."
          required: false
          description: "Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it."
          name: from
          in: query
        - $ref: "#/components/parameters/create-query"
        - $ref: "#/components/parameters/member-query"
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: A retry with the same key gets the same records while they are leased. Without a key, the records of a lost response return when their lease expires. Use a new key for each fetch.
          required: false
          description: A retry with the same key gets the same records while they are leased. Without a key, the records of a lost response return when their lease expires. Use a new key for each fetch.
          name: idempotency-key
          in: header
      responses:
        "200":
          description: The value, with the producer’s content type.
          headers:
            Synod-Lost:
              $ref: "#/components/headers/Synod-Lost"
            Synod-Delivery:
              schema:
                type: string
                description: An opaque token for records that were leased together. At most 200 characters.
              required: true
              description: An opaque token for records that were leased together. At most 200 characters.
            Synod-Lease-Ms:
              schema:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: The time that is left to settle the records or to extend their lease.
                format: int64
              required: true
              description: The time that is left to settle the records or to extend their lease.
            Synod-Attempt:
              schema:
                type: integer
                minimum: 1
                maximum: 9007199254740991
                description: Counts the attempts to process this record, starting at 1.
                format: int64
              required: true
              description: Counts the attempts to process this record, starting at 1.
            Synod-Source:
              schema:
                type: string
                description: Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
              required: true
              description: Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
            Synod-Topic-Id:
              schema:
                type: string
                description: The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.
              required: true
              description: The `id` of the topic. It changes if the topic is created again or restored, here or in another cluster.
            Synod-Term:
              schema:
                type: string
                description: The term in which the record was written. With the partition and the offset, it names this record and no other. Omitted if it equals the id of the topic.
              required: false
              description: The term in which the record was written. With the partition and the offset, it names this record and no other. Omitted if it equals the id of the topic.
            Synod-Fence:
              schema:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: Grows whenever a partition of an ordered group changes hands.
                format: int64
              required: false
              description: Grows whenever a partition of an ordered group changes hands.
            Record-Offset:
              $ref: "#/components/headers/Record-Offset"
            Record-Partition:
              $ref: "#/components/headers/Record-Partition"
            Record-Timestamp:
              $ref: "#/components/headers/Record-Timestamp"
            Record-Key:
              $ref: "#/components/headers/Record-Key"
            Record-Key-Base64:
              $ref: "#/components/headers/Record-Key-Base64"
            Record-Headers-Base64:
              $ref: "#/components/headers/Record-Headers-Base64"
            Record-Omitted:
              $ref: "#/components/headers/Record-Omitted"
            Record-Tombstone:
              schema:
                type: string
                description: "`true` if the record has no value."
              required: false
              description: "`true` if the record has no value."
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "204":
          description: The group had no record to deliver.
          headers:
            Synod-Lost:
              $ref: "#/components/headers/Synod-Lost"
            Synod-Why:
              schema:
                type: string
                enum:
                  - no-records
                  - paused
                  - owned-by-members
                  - open-full
                  - limited
                  - held-back
                description: "The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions."
              required: true
              description: "The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions."
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/fetch:
    post:
      operationId: fetchRecords
      tags:
        - groups
      summary: Settle the previous delivery and lease several records
      description: Like `next`, with the records as JSON. Returns as soon as any record is available. In an ordered group, all records come from one partition, which no other worker gets until they are settled. Needs `read:{topic}` and `join:{group}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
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
        - invalid-delivery
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/done-query"
        - $ref: "#/components/parameters/failed-query"
        - $ref: "#/components/parameters/released-query"
        - $ref: "#/components/parameters/delay-query"
        - $ref: "#/components/parameters/holdGroup-query"
        - $ref: "#/components/parameters/reason-query"
        - $ref: "#/components/parameters/park-query"
        - schema:
            type: string
            description: "How long to wait for a record. Default: `20s`. At most `60s`."
            pattern: ^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$
            example: 20s
          required: false
          description: "How long to wait for a record. Default: `20s`. At most `60s`."
          name: wait
          in: query
        - $ref: "#/components/parameters/mode-query"
        - schema:
            type: string
            description: "Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it."
          required: false
          description: "Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it."
          name: from
          in: query
        - $ref: "#/components/parameters/create-query"
        - $ref: "#/components/parameters/member-query"
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 1000
            default: 10
            description: The maximum number of records.
          required: false
          description: The maximum number of records.
          name: limit
          in: query
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 4194304
            default: 1048576
            description: The maximum size of the keys and values. The first record is returned even if it is larger.
          required: false
          description: The maximum size of the keys and values. The first record is returned even if it is larger.
          name: maxBytes
          in: query
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: A retry with the same key gets the same records while they are leased. Without a key, the records of a lost response return when their lease expires. Use a new key for each fetch.
          required: false
          description: A retry with the same key gets the same records while they are leased. Without a key, the records of a lost response return when their lease expires. Use a new key for each fetch.
          name: idempotency-key
          in: header
      responses:
        "200":
          description: The records. If there are none, `why` replaces `delivery`.
          headers:
            Synod-Lost:
              $ref: "#/components/headers/Synod-Lost"
            Synod-Delivery:
              schema:
                type: string
                description: An opaque token for records that were leased together. At most 200 characters.
              required: false
              description: An opaque token for records that were leased together. At most 200 characters.
            Synod-Lease-Ms:
              schema:
                type: integer
                minimum: 0
                maximum: 9007199254740991
                description: The time that is left to settle the records or to extend their lease.
                format: int64
              required: false
              description: The time that is left to settle the records or to extend their lease.
            Synod-Why:
              schema:
                type: string
                enum:
                  - no-records
                  - paused
                  - owned-by-members
                  - open-full
                  - limited
                  - held-back
                description: "The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions."
              required: false
              description: "The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions."
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Fetched"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/settle:
    post:
      operationId: settleDelivery
      tags:
        - groups
      summary: Report the outcome of leased records, or extend their lease
      description: "`done`, and in a queue `extend`, still count after the lease has expired, unless another worker has received the record. In an ordered group, `done` counts only up to the first record that is not done. The body is limited to 64 KiB. Needs `read:{topic}` and `join:{group}`."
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
        - invalid-delivery
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              delivery: DELIVERY
              rest: done
            schema:
              $ref: "#/components/schemas/Settlement"
      responses:
        "200":
          description: The outcome is stored.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Settled"
        default:
          $ref: "#/components/responses/Problem"
  /v1/groups:
    get:
      operationId: listGroups
      tags:
        - groups
      summary: List the consumer groups
      description: Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the name of the group. Needs credentials, but no particular grant.
      x-problems:
        - topic-not-found
        - topic-deleted
        - invalid-cursor
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/prefix-query"
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: string
            pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
            description: List only the groups of this topic.
            example: orders
          required: false
          description: List only the groups of this topic.
          name: topic
          in: query
        - schema:
            type: string
            enum:
              - name
              - state
            description: "`state` puts the worst groups first, and adds `totals`. A group whose state changes can move to another page."
          required: false
          description: "`state` puts the worst groups first, and adds `totals`. A group whose state changes can move to another page."
          name: sort
          in: query
      responses:
        "200":
          description: A page of groups.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}:
    get:
      operationId: getGroup
      tags:
        - groups
      summary: Show a consumer group with its lag, members and partitions
      description: "`verdict` says whether the group needs attention, and why. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or `observe`."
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
          description: The group.
          headers:
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupStatus"
        default:
          $ref: "#/components/responses/Problem"
    put:
      operationId: createGroup
      tags:
        - groups
      summary: Create a consumer group, or make it match the body
      description: "The default mode is `ordered`. A `selection` is fixed from then on: all other records count as done. An existing group keeps its position and what the body omits. Changing it needs `manage`, and its mode, selection and `order` get 409. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`."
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
        - already-exists
        - etag-mismatch
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/if-match-header"
        - $ref: "#/components/parameters/if-none-match-header"
      requestBody:
        required: false
        content:
          application/json:
            example:
              mode: queue
              from: earliest
              config:
                leaseMs: 60000
            schema:
              $ref: "#/components/schemas/GroupSpec"
      responses:
        "200":
          description: The group existed, and now matches.
          headers:
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupInfo"
        "201":
          description: Created.
          headers:
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupInfo"
        default:
          $ref: "#/components/responses/Problem"
    patch:
      operationId: updateGroup
      tags:
        - groups
      summary: Pause or resume a consumer group, or change its settings
      description: "A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it. Needs `manage:{topic}`."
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
        - etag-mismatch
        - invalid-config
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/if-match-header"
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            example:
              config:
                maxAttempts: 10
            schema:
              $ref: "#/components/schemas/GroupChange"
      responses:
        "200":
          description: Changed.
          headers:
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupInfo"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: deleteGroup
      tags:
        - groups
      summary: Delete a consumer group and its positions
      description: "The topic keeps its records. Running workers get `group-not-found`. Stop them first: a worker that starts over creates the group again, unless `autoCreateGroups` is off. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - etag-mismatch
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/if-match-header"
      responses:
        "204":
          description: Deleted.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/members/{member}:
    delete:
      operationId: removeGroupMember
      tags:
        - groups
      summary: Remove a member from an ordered group
      description: Its partitions go to the other members. A member that is still running can join again. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - not-found
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - schema:
            type: string
            minLength: 1
            maxLength: 512
            description: The name of a member, or the member id of a Kafka consumer.
            example: mailer-1
          required: true
          description: The name of a member, or the member id of a Kafka consumer.
          name: member
          in: path
      responses:
        "204":
          description: Removed.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/seek:
    post:
      operationId: seekGroup
      tags:
        - groups
      summary: Move a consumer group to another position
      description: Skips records, or delivers them again. Workers can keep running. All records from the new position on start again at attempt 1. Parked records before it stay parked. Retries before it continue, unless the seek moves forward. Needs `manage:{topic}`.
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
        - partition-not-found
        - etag-mismatch
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/if-match-header"
      requestBody:
        required: true
        content:
          application/json:
            example:
              to: earliest
              dryRun: true
            schema:
              $ref: "#/components/schemas/GroupSeek"
      responses:
        "200":
          description: The old and new positions.
          headers:
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupSeekResult"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/records:
    get:
      operationId: listGroupRecords
      tags:
        - groups
      summary: List the records that are running, delayed or parked
      description: Running records are sorted by the start of their lease, and others by partition and offset. A page ends early when its records reach 1 MiB. In an ordered group, only the record at the position of a partition is leased or delayed. Keys, values and headers need the right to read the topic. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - invalid-cursor
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
        - $ref: "#/components/parameters/state-query"
        - schema:
            type: string
            maxLength: 1000
            description: Only records whose last failure had this reason, or one that differs only in ids and numbers.
          required: false
          description: Only records whose last failure had this reason, or one that differs only in ids and numbers.
          name: error
          in: query
      responses:
        "200":
          description: A page of records.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/UnfinishedRecordList"
        default:
          $ref: "#/components/responses/Problem"
    post:
      operationId: changeGroupRecords
      tags:
        - groups
      summary: Retry, park, replay or dismiss records
      description: "Name the `records`, or select all in a `state`, or those in a `state` with an `error`. Records in another state are ignored, but it is an error if none of the named records changes. To cancel a waiting job, park it by name. Only a queue can replay records: in an ordered group they would arrive out of order. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - record-unchanged
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - schema:
            type: string
            pattern: ^[\x21-\x7e]{1,255}$
            description: A retry with the same key and body gets the result of the first request.
          required: false
          description: A retry with the same key and body gets the result of the first request.
          name: idempotency-key
          in: header
      requestBody:
        required: true
        content:
          application/json:
            example:
              action: retry
              state: delayed
            schema:
              $ref: "#/components/schemas/RecordAction"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RecordsChanged"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/records/{record}:
    get:
      operationId: getGroupRecord
      tags:
        - groups
      summary: Show the state of one job
      description: Says whether a record is waiting, running, delayed, parked or finished in this group. The group keeps nothing about a finished record, so that has 0 `attempts` and no `reason`. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or `observe`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - group-not-found
        - not-enough-in-sync
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - replica-behind
        - replica-damaged
        - archive-unavailable
        - archive-damaged
        - record-not-in-group
        - offset-trimmed
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/group-path"
        - schema:
            type: string
            pattern: ^(\d{1,5})@(\d{1,15})$
            description: A record, as partition@offset.
            example: 0@17
          required: true
          description: A record, as partition@offset.
          name: record
          in: path
      responses:
        "200":
          description: The state.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JobStatus"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/groups/{group}/errors:
    get:
      operationId: listGroupErrors
      tags:
        - groups
      summary: Count the running, delayed or parked records by their last error
      description: Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in ids or numbers are one error. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or `observe`.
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
        - $ref: "#/components/parameters/state-query"
      responses:
        "200":
          description: The errors.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/GroupErrorList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/webhooks/{webhook}:
    put:
      operationId: putWebhook
      tags:
        - webhooks
      summary: Create or replace a webhook
      description: "The brokers send each record to `url`, signed, and at least once. A webhook that exists keeps its secret, its position and the omitted settings of `config`. A new one has `order: key`, `timeoutMs: 15000`, `maxConcurrency: 8` and `maxAttempts: 15`. Needs `read:{topic}` and `manage:{topic}`."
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
        - not-found
        - already-exists
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/webhook-path"
        - $ref: "#/components/parameters/if-none-match-header"
      requestBody:
        required: true
        content:
          application/json:
            example:
              url: http://localhost:3000/orders
            schema:
              $ref: "#/components/schemas/WebhookSpec"
      responses:
        "200":
          description: Replaced.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Webhook"
        "201":
          description: Created. Store `secret` now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Webhook"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: getWebhook
      tags:
        - webhooks
      summary: Show a webhook and its state
      description: "`verdict` says whether it needs attention. Its secret and the values of its headers are never shown. Needs `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - not-found
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/webhook-path"
      responses:
        "200":
          description: The webhook.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Webhook"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: deleteWebhook
      tags:
        - webhooks
      summary: Delete a webhook and its consumer group
      description: Running requests are cancelled. The topic keeps its records. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - not-found
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - not-enough-in-sync
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/webhook-path"
      responses:
        "204":
          description: Deleted.
        default:
          $ref: "#/components/responses/Problem"
  /v1/webhooks:
    get:
      operationId: listWebhooks
      tags:
        - webhooks
      summary: List the webhooks
      description: Lists those of the topics that the caller may manage, sorted by topic, then by name. Needs credentials, but no particular grant.
      x-problems:
        - topic-not-found
        - topic-deleted
        - invalid-cursor
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 100
            default: 100
            description: The maximum number of items.
          required: false
          description: The maximum number of items.
          name: limit
          in: query
        - $ref: "#/components/parameters/pageToken-query"
        - schema:
            type: string
            pattern: ^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$
            description: List only the webhooks of this topic.
            example: orders
          required: false
          description: List only the webhooks of this topic.
          name: topic
          in: query
      responses:
        "200":
          description: A page of webhooks.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WebhookList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/webhooks/{webhook}/test:
    post:
      operationId: testWebhook
      tags:
        - webhooks
      summary: Send a test request to the receiver of a webhook
      description: "The request is signed like any other, has `ce-type: synod.test`, and carries no record. Its outcome changes nothing. Needs `read:{topic}` and `manage:{topic}`."
      x-problems:
        - topic-not-found
        - topic-deleted
        - not-found
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/webhook-path"
      responses:
        "200":
          description: How the request has ended, also if it failed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/WebhookTest"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/webhooks/{webhook}/rotate:
    post:
      operationId: rotateWebhookSecret
      tags:
        - webhooks
      summary: Give a webhook a new secret
      description: For `graceMs`, each request also has a signature of each former secret, of which there are at most four. Needs `read:{topic}` and `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - not-found
        - replica-behind
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - upgrade-unfinished
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/webhook-path"
      requestBody:
        required: false
        content:
          application/json:
            example:
              graceMs: 3600000
            schema:
              $ref: "#/components/schemas/WebhookRotation"
      responses:
        "200":
          description: Rotated. Store `secret` now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Webhook"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster:
    get:
      operationId: getCluster
      tags:
        - cluster
      summary: Show the cluster and its controller
      description: Returns the view of the responding broker. Needs credentials, but no particular grant.
      responses:
        "200":
          description: The cluster.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
        default:
          $ref: "#/components/responses/Problem"
    patch:
      operationId: updateCluster
      tags:
        - cluster
      summary: Name the cluster
      description: The name is only a label. The console shows it on every page, even before login, so anyone can read it. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            example:
              name: prod-eu
            schema:
              $ref: "#/components/schemas/ClusterChange"
      responses:
        "200":
          description: Changed.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster/upgrade:
    post:
      operationId: finishUpgrade
      tags:
        - cluster
      summary: Finish an upgrade
      description: Raises the feature level to the highest one that all brokers support. Brokers cannot be downgraded afterwards. Needs `operate`.
      x-problems:
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "204":
          description: The cluster uses that level.
        default:
          $ref: "#/components/responses/Problem"
  /v1/brokers:
    get:
      operationId: listBrokers
      tags:
        - cluster
      summary: List the brokers
      description: Lists all members, sorted by id. Removed brokers are not included. Each broker reports its own disk space, rate and latency, so these are omitted if it does not respond. Rate and latency need the right `observe`. Needs credentials, but no particular grant.
      responses:
        "200":
          description: The brokers.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/BrokerList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/brokers/{broker}:
    get:
      operationId: getBroker
      tags:
        - cluster
      summary: Show a broker
      description: Returns one entry of the broker list. Needs credentials, but no particular grant.
      x-problems:
        - not-found
      parameters:
        - $ref: "#/components/parameters/broker-path"
      responses:
        "200":
          description: The broker.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Broker"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: removeBroker
      tags:
        - operations
      summary: Remove a broker from the cluster
      description: "Moves all replicas to other brokers; then the broker shuts down. A permanently lost broker needs `force`: its partitions recover from their other replicas, which requires a live majority of each. If no spare broker exists, they have fewer replicas until one joins. Needs `operate`."
      x-problems:
        - not-found
        - reassignment-in-progress
        - would-lose-quorum
        - not-enough-brokers
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/broker-path"
        - schema:
            type: string
            enum:
              - "true"
              - "false"
            description: Confirms that the broker is permanently lost.
          required: false
          description: Confirms that the broker is permanently lost.
          name: force
          in: query
      responses:
        "202":
          description: The operation has started. `Location` shows its progress.
          headers:
            Location:
              schema:
                type: string
                description: The URL of the operation.
                example: /v1/operations/op7
              required: true
              description: The URL of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/brokers/{broker}/stop-check:
    get:
      operationId: checkBrokerStop
      tags:
        - cluster
      summary: Check whether writes would continue without a broker
      description: "Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition need a majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the topics that store consumer groups and the audit log. The result reserves nothing: check and stop one broker at a time. If the broker is one of several processes of a machine, the check is for all of them together. Needs `observe`."
      x-problems:
        - not-found
      parameters:
        - $ref: "#/components/parameters/broker-path"
      responses:
        "200":
          description: The result.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/StopCheck"
        default:
          $ref: "#/components/responses/Problem"
  /v1/brokers/{broker}/drain:
    post:
      operationId: drainBroker
      tags:
        - operations
      summary: Move all replicas off a broker
      description: The broker remains a member but receives no new replicas. You can then shut it down permanently or return it to service. The request is rejected if the other brokers cannot take its replicas. Needs `operate`.
      x-problems:
        - not-found
        - reassignment-in-progress
        - would-lose-quorum
        - not-enough-brokers
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/broker-path"
      responses:
        "202":
          description: The operation has started. `Location` shows its progress.
          headers:
            Location:
              schema:
                type: string
                description: The URL of the operation.
                example: /v1/operations/op7
              required: true
              description: The URL of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: undrainBroker
      tags:
        - operations
      summary: Return a drained broker to service
      description: Allows new replicas on the broker again. Does nothing if the broker is not drained. Needs `operate`.
      x-problems:
        - not-found
        - reassignment-in-progress
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/broker-path"
      responses:
        "204":
          description: The broker can hold replicas again.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/replicas:
    put:
      operationId: moveReplicas
      tags:
        - operations
      summary: Move a partition to other brokers
      description: The new replicas first copy the partition as learners. Then they all become voters in one step, and the old replicas delete their data. Reads and writes continue meanwhile. Listing the same brokers in a different order only changes the preferred leader. Needs `operate`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - partition-not-found
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - reassignment-in-progress
        - invalid-config
        - not-enough-brokers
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
              brokers:
                - "2"
                - "3"
            schema:
              $ref: "#/components/schemas/Replicas"
      responses:
        "202":
          description: The operation has started. `Location` shows its progress.
          headers:
            Location:
              schema:
                type: string
                description: The URL of the operation.
                example: /v1/operations/op7
              required: true
              description: The URL of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/partitions/{partition}/reset:
    post:
      operationId: resetPartition
      tags:
        - operations
      summary: Empty a stopped partition of an internal topic
      description: This is the last resort after `partition-stopped`, and cannot be undone. It discards the consumer groups, transactions, schedules or audit events of that partition. It rejects a partition that has not stopped. Needs `admin`.
      x-problems:
        - partition-not-found
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/topic-path"
        - $ref: "#/components/parameters/partition-path"
      responses:
        "204":
          description: The partition is empty, and works again.
        default:
          $ref: "#/components/responses/Problem"
  /v1/topics/{topic}/erase:
    post:
      operationId: eraseRecords
      tags:
        - topics
      summary: Erase the records of some keys from all disks
      description: Erases the records of these keys that are stored by now, in every partition. All other records keep their offsets. The operation is done when no file of any broker holds them, nor any record that was trimmed from this topic or deleted with a topic. So it waits for brokers that are down. Without keys it erases only what was trimmed or deleted, and the topic may already be deleted. Needs `manage:{topic}`.
      x-problems:
        - topic-not-found
        - topic-deleted
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - topic-restoring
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
              keys:
                - customer-42
            schema:
              $ref: "#/components/schemas/Erasure"
      responses:
        "202":
          description: The operation has started. `Location` shows its progress.
          headers:
            Location:
              schema:
                type: string
                description: The URL of the operation.
                example: /v1/operations/op7
              required: true
              description: The URL of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/operations:
    get:
      operationId: listOperations
      tags:
        - operations
      summary: List running and recent operations
      description: Operations are long-running changes. Lists those that the responding broker knows, newest first. Needs `observe`.
      parameters:
        - schema:
            type: integer
            format: int64
            minimum: 1
            maximum: 2000
            default: 100
            description: The maximum number of items.
          required: false
          description: The maximum number of items.
          name: limit
          in: query
      responses:
        "200":
          description: The operations.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OperationList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/operations/{operation}:
    get:
      operationId: getOperation
      tags:
        - operations
      summary: Show the progress of an operation
      description: Needs the grant `observe`, or for an erasure `manage` on its topic. The cluster keeps the last 1,000 finished operations.
      x-problems:
        - not-found
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      security:
        - bearer: []
        - {}
      parameters:
        - $ref: "#/components/parameters/operation-path"
      responses:
        "200":
          description: The operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/operations/{operation}/cancel:
    post:
      operationId: cancelOperation
      tags:
        - operations
      summary: Cancel an operation
      description: Replicas that have already moved stay where they are. A move whose new replicas are about to vote is reverted, and counts as cancelled once the previous replicas vote again. A broker that was being drained or removed can receive replicas again. Needs `operate`.
      x-problems:
        - not-found
        - operation-ended
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/operation-path"
      responses:
        "200":
          description: The current state of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster/rebalance:
    get:
      operationId: planRebalance
      tags:
        - operations
      summary: Show what a rebalance would move
      description: A dry run. The list is empty if the cluster is balanced. Needs `operate`.
      x-problems:
        - not-enough-brokers
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "200":
          description: The moves.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RebalancePlan"
        default:
          $ref: "#/components/responses/Problem"
    post:
      operationId: rebalance
      tags:
        - operations
      summary: Spread replicas and leaders evenly
      description: Moves replicas from brokers with many to brokers with few, such as a new one, and evens out the preferred leaders. No partition ends in fewer failure domains. Reads and writes continue meanwhile. Needs `operate`.
      x-problems:
        - not-enough-brokers
        - reassignment-in-progress
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      responses:
        "202":
          description: The operation has started. `Location` shows its progress.
          headers:
            Location:
              schema:
                type: string
                description: The URL of the operation.
                example: /v1/operations/op7
              required: true
              description: The URL of the operation.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Operation"
        default:
          $ref: "#/components/responses/Problem"
  /v1/cluster/recovery:
    post:
      operationId: recoverCluster
      tags:
        - operations
      summary: Recover from a permanently lost majority
      description: Each partition without a majority, and the metadata if it has none, continues with its best surviving copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The lost brokers are removed, and their stores can never rejoin. It needs no controller, and responds when the partitions work. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - would-lose-quorum
        - replica-damaged
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      requestBody:
        required: true
        content:
          application/json:
            example:
              dryRun: true
            schema:
              $ref: "#/components/schemas/RecoveryRequest"
      responses:
        "200":
          description: What was recovered, or would be.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Recovery"
        default:
          $ref: "#/components/responses/Problem"
  /v1/whoami:
    get:
      operationId: whoAmI
      tags:
        - access
      summary: Show the caller, its grants and its limits
      description: A request without credentials shows what anonymous callers may do.
      x-problems:
        - no-leader
      security:
        - bearer: []
        - {}
      responses:
        "200":
          description: The caller.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Caller"
        default:
          $ref: "#/components/responses/Problem"
  /v1/tokens:
    post:
      operationId: createToken
      tags:
        - access
      summary: Create a short-lived token for a browser or an end user
      description: An API key can create tokens, and a login can create them for ten minutes at most. A token never allows more than its key does at the time of use, so revoking the API key also revokes its tokens. Tokens are signed and not stored, so creating one is cheap. Needs credentials, but no particular grant.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
        - upgrade-unfinished
      requestBody:
        required: false
        content:
          application/json:
            example:
              grants:
                - read:stock-eu
              subject: ada
            schema:
              $ref: "#/components/schemas/TokenSpec"
      responses:
        "201":
          description: The token.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        default:
          $ref: "#/components/responses/Problem"
  /v1/tickets:
    post:
      operationId: createTicket
      tags:
        - access
      summary: Create a ticket for an EventSource or a WebSocket, which cannot send headers
      description: A ticket works once, at any broker, within 30 s. The connection that it opens has all grants of the caller, and ends when the caller’s credentials do. So request it with a token, not with an API key, if it is for an end user. Needs credentials, but no particular grant.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
      requestBody:
        required: false
        content:
          application/json:
            example:
              origin: https://shop.example
            schema:
              $ref: "#/components/schemas/TicketSpec"
      responses:
        "201":
          description: The ticket.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Ticket"
        default:
          $ref: "#/components/responses/Problem"
  /v1/login:
    post:
      operationId: login
      tags:
        - access
      summary: Log a browser in, for the broker’s own pages
      description: Exchanges the API key, token or JWT in `Authorization` for a cookie that scripts cannot read. The login lasts 12 hours at most, and never longer than those credentials. The cookie counts only on pages that this broker serves. An open cluster sets none. Needs credentials, but no particular grant.
      x-problems:
        - invalid-config
      responses:
        "204":
          description: Logged in.
          headers:
            Set-Cookie:
              $ref: "#/components/headers/Set-Cookie"
        default:
          $ref: "#/components/responses/Problem"
  /v1/logout:
    post:
      operationId: logout
      tags:
        - access
      summary: Remove the login cookie from the browser
      description: Brokers store no logins, so a copy of the cookie stays valid until it expires or its API key is revoked.
      x-problems:
        - invalid-config
      security: []
      responses:
        "204":
          description: Logged out.
          headers:
            Set-Cookie:
              $ref: "#/components/headers/Set-Cookie"
        default:
          $ref: "#/components/responses/Problem"
  /v1/api-keys:
    post:
      operationId: createApiKey
      tags:
        - access
      summary: Create an API key
      description: Once the first API key exists, every request needs credentials, and `ended` lists the work of anonymous callers that this stops. The cluster stores only a hash of the secret. Needs `admin`.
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
              name: shop
              grants:
                - produce:orders
                - read:stock-*
            schema:
              $ref: "#/components/schemas/ApiKeySpec"
      responses:
        "201":
          description: Created.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the key, for If-Match.
              required: true
              description: Identifies this revision of the key, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CreatedApiKey"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: listApiKeys
      tags:
        - access
      summary: List the API keys, without their secrets
      description: The entry `anonymous` comes first. The API keys follow, sorted by id. Needs `admin`.
      x-problems:
        - invalid-cursor
      parameters:
        - $ref: "#/components/parameters/limit-query"
        - $ref: "#/components/parameters/pageToken-query"
      responses:
        "200":
          description: A page of API keys.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ApiKeyList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/api-keys/{apiKey}:
    get:
      operationId: getApiKey
      tags:
        - access
      summary: Show an API key, without its secret
      description: "`lastUsedAt` covers all brokers that respond. The rest is the view of the responding broker. Needs `admin`."
      x-problems:
        - not-found
      parameters:
        - $ref: "#/components/parameters/apiKey-path"
      responses:
        "200":
          description: The API key.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the key, for If-Match.
              required: true
              description: Identifies this revision of the key, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ApiKeyDetails"
        default:
          $ref: "#/components/responses/Problem"
    patch:
      operationId: updateApiKey
      tags:
        - access
      summary: Change the grants, limits, blocked subjects, name or expiry of an API key
      description: "A JSON merge patch: omitted fields are unchanged. The change also applies to the API key’s tokens and open connections. Give `anonymous` read or produce grants to make topics public. Needs `admin`."
      x-problems:
        - not-found
        - etag-mismatch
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
        - $ref: "#/components/parameters/apiKey-path"
        - schema:
            type: string
            description: Apply the request only if the key still has this ETag.
          required: false
          description: Apply the request only if the key still has this ETag.
          name: if-match
          in: header
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            example:
              grants:
                - produce:orders
            schema:
              $ref: "#/components/schemas/ApiKeyChange"
      responses:
        "200":
          description: Changed.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the key, for If-Match.
              required: true
              description: Identifies this revision of the key, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangedApiKey"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: revokeApiKey
      tags:
        - access
      summary: Revoke an API key and its tokens
      description: Responds when all live brokers reject the API key and have ended its open connections. This cannot be undone. `ended` lists the transactions that it aborts, and the schedules and webhooks that it stops. Needs `admin`.
      x-problems:
        - not-found
        - etag-mismatch
        - invalid-config
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/apiKey-path"
        - schema:
            type: string
            description: Apply the request only if the key still has this ETag.
          required: false
          description: Apply the request only if the key still has this ETag.
          name: if-match
          in: header
      responses:
        "200":
          description: Revoked.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangedApiKey"
        default:
          $ref: "#/components/responses/Problem"
  /v1/issuers/{issuer}:
    put:
      operationId: putIssuer
      tags:
        - access
      summary: Accept the JWTs of an issuer, or client certificates
      description: Creates or replaces the issuer. The change also applies to open connections. Once an issuer exists, every request needs credentials. If the source of the keys is new, the broker checks that it can fetch them. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - invalid-config
        - already-exists
        - etag-mismatch
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/issuer-path"
        - schema:
            type: string
            description: Apply the request only if the issuer still has this ETag.
          required: false
          description: Apply the request only if the issuer still has this ETag.
          name: if-match
          in: header
        - $ref: "#/components/parameters/if-none-match-header"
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
        "200":
          description: Replaced.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the issuer, for If-Match.
              required: true
              description: Identifies this revision of the issuer, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangedIssuer"
        "201":
          description: Created.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the issuer, for If-Match.
              required: true
              description: Identifies this revision of the issuer, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangedIssuer"
        default:
          $ref: "#/components/responses/Problem"
    get:
      operationId: getIssuer
      tags:
        - access
      summary: Show an issuer and the state of its keys
      description: Returns the view of the responding broker. Needs `admin`.
      x-problems:
        - not-found
      parameters:
        - $ref: "#/components/parameters/issuer-path"
      responses:
        "200":
          description: The issuer.
          headers:
            ETag:
              schema:
                type: string
                description: Identifies this revision of the issuer, for If-Match.
              required: true
              description: Identifies this revision of the issuer, for If-Match.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Issuer"
        default:
          $ref: "#/components/responses/Problem"
    delete:
      operationId: deleteIssuer
      tags:
        - access
      summary: Stop accepting the credentials of an issuer
      description: Responds when all live brokers reject its callers, also on open connections. `ended` lists their work that this ends. Needs `admin`.
      x-problems:
        - not-found
        - etag-mismatch
        - upgrade-unfinished
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
      parameters:
        - $ref: "#/components/parameters/issuer-path"
        - schema:
            type: string
            description: Apply the request only if the issuer still has this ETag.
          required: false
          description: Apply the request only if the issuer still has this ETag.
          name: if-match
          in: header
      responses:
        "200":
          description: Deleted.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChangedIssuer"
        default:
          $ref: "#/components/responses/Problem"
  /v1/issuers:
    get:
      operationId: listIssuers
      tags:
        - access
      summary: List the issuers
      description: Sorted by name. A cluster has at most 20, so the list has no pages. Needs `admin`.
      responses:
        "200":
          description: The issuers.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/IssuerList"
        default:
          $ref: "#/components/responses/Problem"
  /v1/owners/{owner}:
    get:
      operationId: getOwnedWork
      tags:
        - access
      summary: Show the work of an owner
      description: This is what a revocation would end, or has stopped. Needs `admin`.
      parameters:
        - $ref: "#/components/parameters/owner-path"
      responses:
        "200":
          description: Its work.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OwnedWork"
        default:
          $ref: "#/components/responses/Problem"
  /v1/owners/{owner}/transfer:
    post:
      operationId: transferOwnedWork
      tags:
        - access
      summary: Give the schedules, webhooks and dead letters of an owner to an API key
      description: Those that were stopped go on where they were, and records that are overdue are appended at once. The API key needs the grants for all of them. The request is safe to repeat. Needs `admin`.
      x-problems:
        - malformed-json
        - unknown-field
        - invalid-field
        - batch-too-large
        - unsupported-media-type
        - no-leader
        - no-quorum
        - partition-stopped
        - outcome-unknown
        - not-found
        - topic-not-found
        - topic-deleted
        - group-not-found
        - etag-mismatch
        - invalid-config
        - too-many-schedules
        - not-enough-in-sync
        - disk-full
      parameters:
        - $ref: "#/components/parameters/owner-path"
      requestBody:
        required: true
        content:
          application/json:
            example:
              apiKeyId: KijqdREQEUr1
            schema:
              $ref: "#/components/schemas/WorkTransfer"
      responses:
        "200":
          description: The work that the API key has taken over.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OwnedWork"
        default:
          $ref: "#/components/responses/Problem"
webhooks: {}
