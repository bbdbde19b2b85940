import { CONFIG_APIS } from './configs.ts'
import { REPLICA_APIS } from './replicas.ts'
import { SECURITY_APIS } from './security.ts'
import { STATUS_APIS } from './status.ts'
import { TOPIC_APIS } from './topics.ts'

export const ADMIN_APIS = [...TOPIC_APIS, ...CONFIG_APIS, ...REPLICA_APIS, ...STATUS_APIS, ...SECURITY_APIS]
