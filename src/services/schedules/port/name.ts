// The console imports this, so it needs nothing of Node.
export const SCHEDULE_NAME = /^\w[\w.:@-]{0,199}$/
