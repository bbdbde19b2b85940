import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { installedFolder } from '../prepare.ts'
import type { Command } from './program.ts'

/** Starts quickly and takes little CPU time, at the cost of peak speed. */
export const SMALL_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto', '-Xmx512m']

let installed: string | undefined

/** A folder that java/install.sh fills. The first call runs that script. */
export function installedJars(name: 'classes' | 'kafka' | 'connect' | 'plugins' | 'flink'): string {
  return join((installed ??= installedFolder('kafka/java')), name)
}

/** Runs a class of Apache Kafka or of the folder `java`. */
export function java(className: string, args: readonly string[], jvmFlags = SMALL_JVM): Command {
  const jars = className.includes('.connect.') ? 'connect' : 'kafka'
  return jvm([installedJars('classes'), join(installedJars(jars), '*')], className, args, jvmFlags)
}

/** Compiles a source file against Flink's jars, and runs it. */
export function flinkJob(source: string, args: readonly string[]): Command {
  const jars = join(installedJars('flink'), '*')
  execFileSync('javac', ['-proc:none', '-cp', jars, source])
  return jvm([dirname(source), jars], basename(source, '.java'), args, SMALL_JVM)
}

function jvm(
  paths: readonly string[],
  className: string,
  args: readonly string[],
  jvmFlags: readonly string[],
): Command {
  const classPath = paths.join(delimiter)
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
