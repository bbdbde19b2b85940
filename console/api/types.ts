import type { components } from 'synod-client/api'

/** The schemas of the OpenAPI document, such as `Schemas['Topic']`. */
export type Schemas = components['schemas']
export type { Problem } from 'synod-client'
