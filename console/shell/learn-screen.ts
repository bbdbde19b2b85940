export { Learn } from '../learn/learn.tsx'
// This re-export keeps code shared by the lessons and the other screens in the screens' bundle. A separate chunk compresses badly.
export * from './cluster-screens.ts'
