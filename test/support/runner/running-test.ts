// Each test process loads this first. It notes each test before it begins, because the events of `node:test` never leave a process
// that is stuck in a loop. It also records the CPU time of each.
import './async-hooks.ts'
import { appendFileSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { beforeEach } from 'node:test'
import { CPU_FILE, cpuMsWithChildren, noteFileOf } from './watchdog.ts'

const entry = process.argv[1]!
const file = noteFileOf(process.ppid, entry)
let running = { name: 'the start of Node', cpuMs: 0 }

function note(name: string): void {
  const cpuMs = Math.round(cpuMsWithChildren())
  appendFileSync(CPU_FILE, `${cpuMs - running.cpuMs}\t${basename(entry, '.js')}\t${running.name}\n`)
  running = { name, cpuMs }
  writeFileSync(file, `${process.pid} ${cpuMs} ${name}`)
}

note('the loading of the files')
beforeEach(({ name }) => note(name))
process.on('exit', () => note(running.name))
