/** The filters of a list of schedules, as the API names them. */
export interface ScheduleSearch {
  readonly prefix?: string | undefined
  readonly keyPrefix?: string | undefined
  readonly recurring?: boolean | undefined
}

/** Names `count` schedules that the filters select, without the number: "recurring schedules whose name begins with “daily”". */
export function scheduleFilterText({ prefix, keyPrefix, recurring }: ScheduleSearch, count: number): string {
  const conditions = [
    prefix && ` whose name begins with “${prefix}”`,
    keyPrefix && ` whose key begins with “${keyPrefix}”`,
  ]
  return `${recurring ? 'recurring ' : ''}schedule${count === 1 ? '' : 's'}${conditions.filter(Boolean).join(' and')}`
}
