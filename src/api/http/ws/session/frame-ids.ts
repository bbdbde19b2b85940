import { z } from '@hono/zod-openapi'

import { bounded } from '../../api/schemas.ts'

const ID_LENGTH_MAX = 64

export const id = bounded(z.string().min(1).max(ID_LENGTH_MAX)).openapi({
  description: 'A request id that the client chooses. The response repeats it.',
})

export const sid = bounded(z.string().min(1).max(ID_LENGTH_MAX)).openapi({
  description: 'A subscription id that the client chooses. It must be unique within the session.',
  example: 'a',
})
