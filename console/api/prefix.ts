/**
 * The path below which a proxy serves the broker, such as `/synod`. Usually empty. The page loads its scripts by
 * relative addresses, so their own address reveals it.
 */
export const PREFIX = /^https?:\/\/[^/]+(.*)\/console\/[^/]+$/.exec(import.meta.url)?.[1] ?? ''
