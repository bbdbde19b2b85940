// The whole API, with the operations that only the synod command and the console use. The package does not contain this module.
import createFetchClient, { type Client, type ClientOptions } from 'openapi-fetch'
import type * as users from './generated/schema.ts'
import type * as tools from './generated/tools.ts'

type UserSchemas = users.components['schemas']

export type Schemas = UserSchemas & Omit<tools.components['schemas'], keyof UserSchemas>
export interface AllPaths extends users.paths, tools.paths {}

export const createToolsApi = (options: ClientOptions): Client<AllPaths> => createFetchClient(options)
