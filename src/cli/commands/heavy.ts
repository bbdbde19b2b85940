// The operator's commands that need the broker's settings and the libraries that check them. They share most of their code, so they load together.
export { addConfig } from './config.ts'
export { addDoctor } from './doctor.ts'
export { addUnsafeRecover } from './unsafe-recover.ts'
