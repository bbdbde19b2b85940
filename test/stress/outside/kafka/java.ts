import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { installedFolder } from '../prepare.ts'
import type { Command } from './program.ts'

/** Starts quickly and takes little CPU time, at the cost of peak speed. */
const SMALL_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto', '-Xmx512m']

let installed: string | undefined

/** Runs a class of Apache Kafka or of the folder `java`. The first call installs them. */
export function java(className: string, args: readonly string[], jvmFlags = SMALL_JVM): Command {
  installed ??= installedFolder('kafka/java')
  const jars = className.includes('.connect.') ? 'connect' : 'kafka'
  const classPath = [join(installed, 'classes'), join(installed, jars, '*')].join(delimiter)
  const logLevel = `-Dorg.slf4j.simpleLogger.defaultLogLevel=${process.env['KAFKA_LOG_LEVEL'] ?? 'warn'}`
  return {
    name: className.split('.').at(-1)!,
    words: ['java', ...jvmFlags, logLevel, '-cp', classPath, className, ...args],
  }
}

/** One of Kafka's command line tools, as a class name and arguments with white space between them. */
export function kafkaTool(line: string, jvmFlags?: string[]): Command {
  const [name, ...args] = line.trim().split(/\s+/)
  return java(`org.apache.kafka.tools.${name}`, args, jvmFlags)
}

/** Returns the path. */
export function writeProperties(
  path: string,
  settings: Readonly<Record<string, string | number | boolean>>,
): string {
  writeFileSync(
    path,
    Object.entries(settings)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  )
  return path
}
