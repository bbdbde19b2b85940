asyncapi: 3.0.0
info:
  title: Synod sessions
  version: 0.1.0
  description: "A session carries many subscriptions and produce requests on one WebSocket. The broker’s first frame is `welcome`. If the session needs credentials and its handshake had none, the client sends `auth` before that. Each frame is an object, named by its `type`. In synod.v1.json a frame is one text message. In synod.v1.bin it is one binary message: the header length (u32, big-endian), the header (the object), then the raw record values. In client frames, an optional field that is null counts as omitted. Clients must accept messages of up to 8388608 bytes (`welcome.limits.serverFrameBytes`)."
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
  contact:
    name: Synod
  tags:
    - name: records
      description: Producing and reading
defaultContentType: application/json
servers:
  broker:
    host: localhost:8080
    protocol: ws
    description: Any broker accepts any request.
channels:
  session:
    address: /v1/ws
    description: |-
      Subprotocol synod.v1.json (the default) or synod.v1.bin.

      Close codes:
      - 1000: a simple subscription has sent everything, and the reason is `until` or `closed`: stop
      - 1001: the broker is shutting down and has sent `goaway`: reconnect to another broker immediately
      - 1012: the broker is shutting down and could not send `goaway`: reconnect to another broker
      - 1013: the broker is overloaded: reconnect with backoff, preferably to another broker
      - 4100: a temporary error occurred: reconnect with backoff
      - 4101: no traffic in either direction for 40 s: reconnect with backoff
      - 4102: the broker is cut off from the others, or has found no leader for 30 s: reconnect with backoff, preferably to another broker
      - 4103: the token has expired, or `auth` did not arrive within 5 s: reconnect with a new token
      - 4500: the client sent an invalid frame: fix it before reconnecting
      - 4501: the credentials are missing, wrong or revoked: get others before reconnecting
      - 4503: a simple subscription has lost its grant: ask an administrator for it
      - 4504: none of the offered subprotocols is supported: offer a supported one
      - 4505: more subscriptions than `welcome` allows: open another session for them
      - 4506: another instance took over a producer of this session, or the member of this simple subscription: stop
      - 4507: a simple subscription failed permanently: do not repeat the same request

      After any code from 4100 to 4199, reconnect with backoff. After 4500 to 4599, do not reconnect.
    messages:
      subscribe:
        $ref: "#/components/messages/subscribe"
      credit:
        $ref: "#/components/messages/credit"
      produce:
        $ref: "#/components/messages/produce"
      seek:
        $ref: "#/components/messages/seek"
      unsubscribe:
        $ref: "#/components/messages/unsubscribe"
      ping:
        $ref: "#/components/messages/ping"
      ack:
        $ref: "#/components/messages/ack"
      release:
        $ref: "#/components/messages/release"
      drain:
        $ref: "#/components/messages/drain"
      pause:
        $ref: "#/components/messages/pause"
      auth:
        $ref: "#/components/messages/auth"
      watch:
        $ref: "#/components/messages/watch"
      binaryProduce:
        $ref: "#/components/messages/binaryProduce"
      welcome:
        $ref: "#/components/messages/welcome"
      subscribed:
        $ref: "#/components/messages/subscribed"
      records:
        $ref: "#/components/messages/records"
      produced:
        $ref: "#/components/messages/produced"
      heartbeat:
        $ref: "#/components/messages/heartbeat"
      reset:
        $ref: "#/components/messages/reset"
      complete:
        $ref: "#/components/messages/complete"
      end:
        $ref: "#/components/messages/end"
      goaway:
        $ref: "#/components/messages/goaway"
      error:
        $ref: "#/components/messages/error"
      pong:
        $ref: "#/components/messages/pong"
      acked:
        $ref: "#/components/messages/acked"
      assigned:
        $ref: "#/components/messages/assigned"
      revoking:
        $ref: "#/components/messages/revoking"
      revoked:
        $ref: "#/components/messages/revoked"
      authenticated:
        $ref: "#/components/messages/authenticated"
      expiring:
        $ref: "#/components/messages/expiring"
      events:
        $ref: "#/components/messages/events"
      binaryRecords:
        $ref: "#/components/messages/binaryRecords"
operations:
  clientSends:
    action: receive
    summary: Frames that the client sends.
    description: Frames that the client sends.
    channel:
      $ref: "#/channels/session"
    messages:
      - $ref: "#/channels/session/messages/subscribe"
      - $ref: "#/channels/session/messages/credit"
      - $ref: "#/channels/session/messages/produce"
      - $ref: "#/channels/session/messages/seek"
      - $ref: "#/channels/session/messages/unsubscribe"
      - $ref: "#/channels/session/messages/ping"
      - $ref: "#/channels/session/messages/ack"
      - $ref: "#/channels/session/messages/release"
      - $ref: "#/channels/session/messages/drain"
      - $ref: "#/channels/session/messages/pause"
      - $ref: "#/channels/session/messages/auth"
      - $ref: "#/channels/session/messages/watch"
      - $ref: "#/channels/session/messages/binaryProduce"
  brokerSends:
    action: send
    summary: Frames that the broker sends.
    description: Frames that the broker sends.
    channel:
      $ref: "#/channels/session"
    messages:
      - $ref: "#/channels/session/messages/welcome"
      - $ref: "#/channels/session/messages/subscribed"
      - $ref: "#/channels/session/messages/records"
      - $ref: "#/channels/session/messages/produced"
      - $ref: "#/channels/session/messages/heartbeat"
      - $ref: "#/channels/session/messages/reset"
      - $ref: "#/channels/session/messages/complete"
      - $ref: "#/channels/session/messages/end"
      - $ref: "#/channels/session/messages/goaway"
      - $ref: "#/channels/session/messages/error"
      - $ref: "#/channels/session/messages/pong"
      - $ref: "#/channels/session/messages/acked"
      - $ref: "#/channels/session/messages/assigned"
      - $ref: "#/channels/session/messages/revoking"
      - $ref: "#/channels/session/messages/revoked"
      - $ref: "#/channels/session/messages/authenticated"
      - $ref: "#/channels/session/messages/expiring"
      - $ref: "#/channels/session/messages/events"
      - $ref: "#/channels/session/messages/binaryRecords"
components:
  messages:
    subscribe:
      name: subscribe
      title: subscribe
      payload:
        $ref: "#/components/schemas/SubscribeFrame"
      examples:
        - name: subscribe
          payload:
            type: subscribe
            id: "1"
            sid: a
            topic: orders
            from: earliest
            credit:
              records: 100
              bytes: 1048576
    credit:
      name: credit
      title: credit
      payload:
        $ref: "#/components/schemas/CreditFrame"
      examples:
        - name: credit
          payload:
            type: credit
            sid: a
            records: 50
            bytes: 524288
    produce:
      name: produce
      title: produce
      payload:
        $ref: "#/components/schemas/ProduceFrame"
      examples:
        - name: produce
          payload:
            type: produce
            id: "2"
            topic: orders
            records:
              - key: ada
                value:
                  amount: 12
    seek:
      name: seek
      title: seek
      payload:
        $ref: "#/components/schemas/SeekFrame"
      examples:
        - name: seek
          payload:
            type: seek
            id: "4"
            sid: a
            from: latest
    unsubscribe:
      name: unsubscribe
      title: unsubscribe
      payload:
        $ref: "#/components/schemas/UnsubscribeFrame"
      examples:
        - name: unsubscribe
          payload:
            type: unsubscribe
            id: "5"
            sid: a
    ping:
      name: ping
      title: ping
      payload:
        $ref: "#/components/schemas/PingFrame"
      examples:
        - name: ping
          payload:
            type: ping
            id: "3"
    ack:
      name: ack
      title: ack
      payload:
        $ref: "#/components/schemas/AckFrame"
      examples:
        - name: ack
          payload:
            type: ack
            id: "6"
            sid: b
            positions:
              - partition: 0
                nextOffset: 1
    release:
      name: release
      title: release
      payload:
        $ref: "#/components/schemas/ReleaseFrame"
      examples:
        - name: release
          payload:
            type: release
            sid: b
            partitions:
              - partition: 0
    drain:
      name: drain
      title: drain
      payload:
        $ref: "#/components/schemas/DrainFrame"
      examples:
        - name: drain
          payload:
            type: drain
            sid: b
    pause:
      name: pause
      title: pause
      payload:
        $ref: "#/components/schemas/PauseFrame"
      examples:
        - name: pause
          payload:
            type: pause
            sid: b
            partitions:
              - 0
    auth:
      name: auth
      title: auth
      payload:
        $ref: "#/components/schemas/AuthFrame"
      examples:
        - name: auth
          payload:
            type: auth
            id: "7"
            token: the-key-or-token
    watch:
      name: watch
      title: watch
      payload:
        $ref: "#/components/schemas/WatchFrame"
      examples:
        - name: watch
          payload:
            type: watch
            id: "8"
            sid: c
            feed: cluster
    binaryProduce:
      name: binaryProduce
      title: binaryProduce
      payload:
        $ref: "#/components/schemas/BinaryProduceFrame"
    welcome:
      name: welcome
      title: welcome
      payload:
        $ref: "#/components/schemas/WelcomeFrame"
    subscribed:
      name: subscribed
      title: subscribed
      payload:
        $ref: "#/components/schemas/SubscribedFrame"
    records:
      name: records
      title: records
      payload:
        $ref: "#/components/schemas/RecordsFrame"
    produced:
      name: produced
      title: produced
      payload:
        $ref: "#/components/schemas/ProducedFrame"
    heartbeat:
      name: heartbeat
      title: heartbeat
      payload:
        $ref: "#/components/schemas/HeartbeatFrame"
    reset:
      name: reset
      title: reset
      payload:
        $ref: "#/components/schemas/ResetFrame"
    complete:
      name: complete
      title: complete
      payload:
        $ref: "#/components/schemas/CompleteFrame"
    end:
      name: end
      title: end
      payload:
        $ref: "#/components/schemas/EndFrame"
    goaway:
      name: goaway
      title: goaway
      payload:
        $ref: "#/components/schemas/GoawayFrame"
    error:
      name: error
      title: error
      payload:
        $ref: "#/components/schemas/ErrorFrame"
    pong:
      name: pong
      title: pong
      payload:
        $ref: "#/components/schemas/PongFrame"
    acked:
      name: acked
      title: acked
      payload:
        $ref: "#/components/schemas/AckedFrame"
    assigned:
      name: assigned
      title: assigned
      payload:
        $ref: "#/components/schemas/AssignedFrame"
    revoking:
      name: revoking
      title: revoking
      payload:
        $ref: "#/components/schemas/RevokingFrame"
    revoked:
      name: revoked
      title: revoked
      payload:
        $ref: "#/components/schemas/RevokedFrame"
    authenticated:
      name: authenticated
      title: authenticated
      payload:
        $ref: "#/components/schemas/AuthenticatedFrame"
    expiring:
      name: expiring
      title: expiring
      payload:
        $ref: "#/components/schemas/ExpiringFrame"
    events:
      name: events
      title: events
      payload:
        $ref: "#/components/schemas/EventsFrame"
      x-event-schemas:
        - $ref: "#/components/schemas/SnapshotEvent"
        - $ref: "#/components/schemas/BrokerEvent"
        - $ref: "#/components/schemas/LeaderEvent"
        - $ref: "#/components/schemas/ControllerEvent"
        - $ref: "#/components/schemas/ReplicaEvent"
        - $ref: "#/components/schemas/TopicEvent"
        - $ref: "#/components/schemas/OperationEvent"
        - $ref: "#/components/schemas/PaxosEvent"
        - $ref: "#/components/schemas/TopicsEvent"
    binaryRecords:
      name: binaryRecords
      title: binaryRecords
      payload:
        $ref: "#/components/schemas/BinaryRecordsFrame"
  schemas:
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
    EndReason:
      type: string
      enum:
        - until
        - closed
      description: "The reader has got everything: all records before its `until`, or all records of a `closed` topic."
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
    GroupMode:
      type: string
      enum:
        - ordered
        - queue
      description: "`ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time."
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
