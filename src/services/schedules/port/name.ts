// The console imports this, so it must not depend on Node.
export const SCHEDULE_NAME = /^\w[\w.:@-]{0,199}$/

/** The prefix of generated names. 24 hexadecimal digits follow, so other callers cannot guess the name. */
export const GENERATED_NAME_PREFIX = 'auto-'
