import { Buffer } from 'node:buffer'
import { writeSync } from 'node:fs'
import { pino, stdTimeFunctions } from 'pino'
import { escapeLineSeparators } from '../json.ts'
import { HIDDEN, redact, SECRET_NAMES } from '../redact.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** The structured fields of a log line: ids, counts, durations with their unit. An error goes under `error`. */
export type LogFields = Readonly<Record<string, unknown>>

/** A message is one sentence. Variable values belong in the facts. */
export interface Logger {
  debug(facts: LogFields, message: string): void
  info(facts: LogFields, message: string): void
  warn(facts: LogFields, message: string): void
  error(facts: LogFields, message: string): void
}

export interface LoggerOptions {
  readonly level: LogLevel
  /** Added to every line. */
  readonly facts?: LogFields
  /** Defaults to standard error, because standard output is for the results of commands. */
  readonly write?: (line: string) => void
}

/** Fields with secret names are redacted up to two levels deep. */
const SECRET_PATHS = SECRET_NAMES.flatMap((name) => [name, `*.${name}`, `*.*.${name}`])

/** Writes one JSON object per line: time, level, message, facts. */
export function createLogger(options: LoggerOptions): Logger {
  const { write = standardError() } = options
  const settings = {
    level: options.level,
    base: options.facts ?? {},
    messageKey: 'message',
    errorKey: 'error',
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: { paths: SECRET_PATHS, censor: HIDDEN },
  }
  return pino(settings, { write: (line: string) => write(escapeLineSeparators(redact(line))) })
}

/** How long a write blocks on a full pipe before the line is dropped. */
const BLOCK_MS_MAX = 1_000
const WAIT_MS = 5

/**
 * Writes synchronously, because the last line before a crash matters most. Drops lines if the disk is full or the pipe
 * is closed. After one timeout on a full pipe, it does not block again until a write has succeeded.
 */
function standardError(): (line: string) => void {
  const clock = new Int32Array(new SharedArrayBuffer(4))
  let leftMs = BLOCK_MS_MAX
  return (line) => {
    const bytes = Buffer.from(line)
    for (let at = 0; at < bytes.length;) {
      try {
        at += writeSync(2, bytes, at)
        leftMs = BLOCK_MS_MAX
      } catch (error) {
        const isBehind = (error as NodeJS.ErrnoException).code === 'EAGAIN'
        if (!isBehind || leftMs <= 0) return
        Atomics.wait(clock, 0, 0, WAIT_MS)
        leftMs -= WAIT_MS
      }
    }
  }
}
