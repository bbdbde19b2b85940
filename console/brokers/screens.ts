// One file for both screens, because small files compress badly.
export { BrokerList } from './broker-list.tsx'
export { Broker } from './broker.tsx'
