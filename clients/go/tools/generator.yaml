# oapi-codegen generates types and a client, without the WebSocket and documentation endpoints.
package: generated
generate:
  models: true
  client: true
output-options:
  exclude-operation-ids: [openSession, subscribeTopic, getOpenapiJson, getOpenapiYaml, getAsyncapiJson]
  overlay:
    path: tools/overlay.yaml
