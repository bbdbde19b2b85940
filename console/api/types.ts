/** The schemas of the OpenAPI document, such as `Schemas['Topic']`. */
export type { Schemas } from 'synod-client/internal/tools-api'
export type { Problem } from 'synod-client'
