# Settings of openapi-generator.
generatorName: java
library: okhttp-gson
# Map binary bodies to bytes instead of files.
typeMappings:
  file: byte[]
additionalProperties:
  invokerPackage: dev.synod.client.generated
  apiPackage: dev.synod.client.generated.api
  modelPackage: dev.synod.client.generated.model
  sourceFolder: source
  hideGenerationTimestamp: true
  openApiNullable: false
  disableHtmlEscaping: true
  disallowAdditionalPropertiesIfNotPresent: false
  enumUnknownDefaultCase: true
globalProperties:
  apis: ''
  models: ''
  supportingFiles: ''
  apiDocs: false
  apiTests: false
  modelDocs: false
  modelTests: false
