export { Learn } from '../learn/learn.tsx'
// This keeps the code that the lessons share with these screens in the screens' file. Apart, it compresses badly.
export * from './cluster-screens.ts'
