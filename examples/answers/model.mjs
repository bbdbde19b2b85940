// This takes the place of a language model. It has one answer to every question.
import { setTimeout as sleep } from 'node:timers/promises'

const ANSWER = `Nothing is lost. Each word of this answer is a record, and two of three brokers have it on disk before you see it. The server that runs the model only writes. It does not know whether anybody is reading, so a slow connection never holds it up.

Reload the page now, or open its address in another tab. The page reads the same key from its beginning, catches up, and continues live. If the connection breaks or a broker dies, it resumes after the last word that it has shown.

Stop appends a tombstone to the key. That ends the answer for every reader, and the next write of the server fails, so the model stops too, on whichever machine it runs.`

export async function* generate(question, { signal }) {
  for (const token of ANSWER.match(/\S+\s*/g)) yield sleep(80, token, { signal })
}
