export { recoverUnsafely, startBroker, type RunningBroker } from './broker.ts'
export { loadConfig, type BrokerConfig } from './config/config.ts'
export { ERROR_CODES } from '../base/error-codes.ts'
export { SynodError, type ErrorCode } from '../base/errors.ts'
