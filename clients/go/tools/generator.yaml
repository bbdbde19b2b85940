# oapi-codegen generates types and a client, without the WebSocket endpoints.
package: generated
generate:
  models: true
  client: true
output-options:
  exclude-operation-ids: [openSession, subscribeTopic]
