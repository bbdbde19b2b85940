extends:
  - recommended
telemetry: 'off'
rules:
  # All errors are the `default` response. `x-problems` lists their codes, which determine the statuses.
  operation-4xx-response: 'off'
  # No operation uses the frames of WebSocket sessions. The document has their schemas for the generators of clients.
  no-unused-components: 'off'
async3Rules:
  # A session can send its credentials in an `auth` frame, which no security scheme of AsyncAPI describes.
  security-defined: 'off'
