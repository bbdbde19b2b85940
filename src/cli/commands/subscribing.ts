// The commands that need the library for WebSockets. They share most of their code, so they load together.
export { addTail } from './records/tail.ts'
export { addWork } from './records/work.ts'
