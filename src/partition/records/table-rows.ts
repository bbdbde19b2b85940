import type { Row } from '../../storage/log-store.ts'

/** A row for each state of a table, as it is now and in its order. Each is encoded when it is read: states never change. */
export function tableRows<State>(
  table: ReadonlyMap<string, State>,
  rowOf: (id: string, state: State) => Row,
): Iterable<Row> {
  return encoded([...table.keys()], [...table.values()], rowOf)
}

function* encoded<State>(
  ids: readonly string[],
  states: readonly State[],
  rowOf: (id: string, state: State) => Row,
): Generator<Row> {
  for (const [position, state] of states.entries()) yield rowOf(ids[position]!, state)
}
