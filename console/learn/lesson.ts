import { parseActions, parseSituation, type Situation } from './lab/actions.ts'
import { run, type Run } from './lab/run.ts'
import type { Snapshot } from './lab/snapshot.ts'

/** In a lesson's texts, `**` marks a new term or a record. Its lists of actions use the URL syntax, like `kill1@120,propose:c@140`. */
export interface Lesson {
  readonly title: string
  /** What the reader must know before looking at the diagram. */
  readonly setting: string
  /** What happens in the diagram, as long as the reader has changed nothing. */
  readonly story: string
  /** A guided tour of the diagram, which then starts empty. Each sentence describes the events up to its `atMs`. */
  readonly steps?: readonly (readonly [atMs: number, sentence: string])[]
  readonly size: number
  readonly quorum?: Situation['quorum']
  readonly adjustable?: readonly ('size' | 'quorum')[]
  /** Setup actions at negative times, before the diagram begins. Without them, the brokers start at time 0. */
  readonly prelude?: string
  readonly script: string
  /** Replaces the random delays of the brokers, to bring about a rare race. */
  readonly luck?: readonly number[]
  readonly question: Question
}

interface Question {
  readonly ask: string
  readonly how: string
  /** The time to rewind the lesson to for the user's experiment. By default, the experiment begins at the end. */
  readonly rewindToMs?: number
  /** A URL fragment with the actions that answer the question. */
  readonly solution: string
  /** Explains the result of the user's experiment. Undefined if the simulation does not show what the question asks for. */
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
