# What oapi-codegen makes: the types and a client, without the calls that the hand-written part makes over WebSockets and those
# that only hand out documents.
package: generated
generate:
  models: true
  client: true
output-options:
  exclude-operation-ids: [openSession, subscribeTopic, getOpenapiJson, getOpenapiYaml, getAsyncapiJson]
  overlay:
    path: tools/overlay.yaml
