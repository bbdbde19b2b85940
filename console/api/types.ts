import type { components } from '../../clients/typescript/src/generated/schema.ts'

/** The schemas of the OpenAPI document, such as `Schemas['Topic']`. */
export type Schemas = components['schemas']
export type { Problem } from '../../clients/typescript/src/problem.ts'
