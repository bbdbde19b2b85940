export { recoverUnsafely, startBroker, type RunningBroker } from './broker.ts'
export { loadConfig, type BrokerConfig } from './config/config.ts'
export { ERROR_CODES, SynodError, type ErrorCode } from '../base/errors.ts'
