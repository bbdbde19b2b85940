// Each test process loads this first. It notes each test before it begins, because the events of `node:test` never leave a process
// that is stuck in a loop.
import './async-hooks.ts'
import { writeFileSync } from 'node:fs'
import { beforeEach } from 'node:test'
import { noteFileOf } from './watchdog.ts'

const file = noteFileOf(process.ppid, process.argv[1]!)
let count = 0

function note(name: string): void {
  writeFileSync(file, `${process.pid} ${count++} ${name}`)
}

note('the loading of the files')
beforeEach(({ name }) => note(name))
