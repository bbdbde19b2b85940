// One file for both screens, because small files compress badly.
export { TopicList } from './topic-list.tsx'
export { Topic } from './topic.tsx'
