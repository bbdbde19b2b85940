extends:
  - recommended
telemetry: 'off'
rules:
  # All errors are the `default` response. `x-problems` lists their codes, which determine the statuses.
  operation-4xx-response: 'off'
  # .redocly.lint-ignore.yaml lists the exceptions.
  no-unused-components: error
