// One file for both screens, because small files compress badly.
export { GroupList } from './group-list.tsx'
export { Group } from './group.tsx'
