// The console imports this, so it needs nothing of Node.
export const SCHEDULE_NAME = /^\w[\w.:@-]{0,199}$/

/** Begins the names that nobody has chosen. They continue with 24 hexadecimal digits, so nobody can guess one. */
export const GENERATED_NAME_PREFIX = 'auto-'
