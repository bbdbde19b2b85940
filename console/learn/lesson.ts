import { parseActions, parseSituation, type Situation } from './lab/actions.ts'
import { run, type Run } from './lab/run.ts'
import type { Snapshot } from './lab/snapshot.ts'

/** Texts mark a new term or a record with `**`. Lists of actions are written as in a link. */
export interface Lesson {
  readonly title: string
  /** What the reader must know before looking at the diagram. */
  readonly setting: string
  /** What happens in the diagram, as long as the reader has changed nothing. */
  readonly story: string
  /** Guides a beginner through the diagram, which then starts empty. Each sentence is about the time up to its moment. */
  readonly steps?: readonly (readonly [atMs: number, sentence: string])[]
  readonly size: number
  readonly quorum?: Situation['quorum']
  readonly adjustable?: readonly ('size' | 'quorum')[]
  /** Happens before the diagram begins, at negative times. Without a prelude, the brokers start at 0. */
  readonly prelude?: string
  readonly script: string
  /** Replaces the random delays of the brokers, to bring about a rare race. */
  readonly luck?: readonly number[]
  readonly question: Question
}

interface Question {
  readonly ask: string
  readonly how: string
  /** The experiment begins at this time instead of at the end. */
  readonly rewindToMs?: number
  /** The fragment of a link that does the experiment. */
  readonly solution: string
  /** What the reader has found out. Undefined if this run is not the experiment. */
  readonly feedback: (end: Snapshot, run: Run) => string | undefined
}

export function usualSituation({ size, quorum = 'majority', script }: Lesson): Situation {
  return { size, quorum, actions: parseActions(script, size) }
}

/** Runs a lesson as the fragment of a link describes it. An empty fragment gives the lesson's own script. */
export function runLesson(lesson: Lesson, fragment: string): Run {
  const situation = parseSituation(fragment, usualSituation(lesson), lesson.adjustable ?? [])
  const prelude = lesson.prelude === undefined ? undefined : parseActions(lesson.prelude, situation.size)
  return run(situation, { prelude, luck: lesson.luck })
}

export function feedbackOf(lesson: Lesson, done: Run): string | undefined {
  return lesson.question.feedback(done.history.at(-1)!, done)
}
