// These screens load as one file, because small files compress badly.
export { Access } from '../access/access.tsx'
export { Broker } from '../brokers/broker.tsx'
export { BrokerList } from '../brokers/broker-list.tsx'
export { Group } from '../groups/group.tsx'
export { GroupList } from '../groups/group-list.tsx'
export { Partition } from '../partition/partition.tsx'
export { Topic } from '../topics/topic.tsx'
export { TopicList } from '../topics/topic-list.tsx'
