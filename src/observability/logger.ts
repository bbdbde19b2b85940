import { Buffer } from 'node:buffer'
import { writeSync } from 'node:fs'
import { pino, stdTimeFunctions } from 'pino'
import { escapeLineSeparators } from '../types/json-line.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** Facts of a line, by name: ids, counts, durations with their unit. An error goes under `error`. */
export type LogFacts = Readonly<Record<string, unknown>>

/** What the rest of the broker sees of logging. A message is one sentence without values; these are facts. */
export interface Logger {
  debug(facts: LogFacts, message: string): void
  info(facts: LogFacts, message: string): void
  warn(facts: LogFacts, message: string): void
  error(facts: LogFacts, message: string): void
  /** A logger that adds these facts to each line. */
  child(facts: LogFacts): Logger
}

export interface LoggerOptions {
  readonly level: LogLevel
  /** On every line. */
  readonly facts?: LogFacts
  /** Where lines go; standard error when undefined, because standard output belongs to commands' results. */
  readonly write?: (line: string) => void
}

/** Names of facts whose values are never written, wherever up to two levels deep they stand. */
const SECRET_NAMES = ['secret', 'clusterSecret', 'password', 'token', 'authorization', 'cookie', 'key']
const HIDDEN = SECRET_NAMES.flatMap((name) => [name, `*.${name}`, `*.*.${name}`])

/** One JSON object a line: time, level, message, facts. */
export function createLogger(options: LoggerOptions): Logger {
  const { write = standardError() } = options
  const settings = {
    level: options.level,
    base: options.facts ?? {},
    messageKey: 'message',
    errorKey: 'error',
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: { paths: HIDDEN, censor: '(hidden)' },
  }
  return wrap(pino(settings, { write: (line: string) => write(escapeLineSeparators(line)) }))
}

/** A pipe whose reader is behind takes more a little later. Beyond this a broker goes on without its log. */
const PATIENCE_MS = 1_000
const WAIT_MS = 5

/**
 * Writes lines at once: the last one before a crash is the one that matters most. Where the disk of the log is full, or nobody
 * reads it any more, they are left out; a reader that is only behind is waited for, once until it has taken something again.
 */
function standardError(): (line: string) => void {
  const clock = new Int32Array(new SharedArrayBuffer(4))
  let patienceMs = PATIENCE_MS
  return (line) => {
    const bytes = Buffer.from(line)
    for (let at = 0; at < bytes.length;) {
      try {
        at += writeSync(2, bytes, at)
        patienceMs = PATIENCE_MS
      } catch (error) {
        const isBehind = (error as NodeJS.ErrnoException).code === 'EAGAIN'
        if (!isBehind || patienceMs <= 0) return
        Atomics.wait(clock, 0, 0, WAIT_MS)
        patienceMs -= WAIT_MS
      }
    }
  }
}

type PinoLine = (facts: object, message: string) => void
interface PinoLogger {
  debug: PinoLine
  info: PinoLine
  warn: PinoLine
  error: PinoLine
  child(facts: object): PinoLogger
}

function wrap(inner: PinoLogger): Logger {
  return {
    debug: (facts, message) => inner.debug(facts, message),
    info: (facts, message) => inner.info(facts, message),
    warn: (facts, message) => inner.warn(facts, message),
    error: (facts, message) => inner.error(facts, message),
    child: (facts) => wrap(inner.child(facts)),
  }
}
