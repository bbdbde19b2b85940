overlay: 1.0.0
info: { title: Adjustments for Go, version: 1.0.0 }
actions:
  - description: The query parameter would get the same Go name as the Last-Event-ID header.
    target: $.paths.*.get.parameters[?(@.name == 'lastEventId')]
    update:
      x-go-name: LastEventIdQuery
