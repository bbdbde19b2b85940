import type { Served } from '../../src/api/http/docs/served.ts'

/** The facts that the broker has written into the page. */
export const SERVED = JSON.parse(document.documentElement.dataset['served'] ?? '') as Served
