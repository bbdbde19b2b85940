// The operator's commands and options that need the libraries for YAML and for checking settings. They share most of their code, so they load together.
export { addIssuer } from './access/issuer.ts'
export { addConfig } from './config.ts'
export { addDoctor } from './doctor.ts'
export { asAdministrator, brokerOfDevFolder, brokerOfSettings } from './local-broker.ts'
export { addUnsafeRecover } from './unsafe-recover.ts'
