// The console imports this, so it needs nothing of Node.
export const SCHEDULE_NAME = /^\w[\w.:@-]{0,199}$/

/** Begins a name that the caller has not chosen. It continues with 24 hexadecimal digits, so other callers cannot guess it. */
export const GENERATED_NAME_PREFIX = 'auto-'
