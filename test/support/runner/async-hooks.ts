import { createHook, type AsyncHook } from 'node:async_hooks'

// `node:test` tracks every promise and callback, to tell which test caused an uncaught error. In virtual time that takes up to
// half of the CPU time. Without it, such an error still fails the file. Node has no switch for this, so this module
// remembers each hook that is enabled. It must load before the first test is defined.
const prototype = Object.getPrototypeOf(createHook({})) as AsyncHook
const enable = Reflect.get(prototype, 'enable')
const hooks = new Set<AsyncHook>()
let pauseCount = 0

prototype.enable = function (this: AsyncHook) {
  hooks.add(this)
  return enable.call(this)
}

/** Switches the tracking off until the returned function is called. */
export function pauseAsyncHooks(): () => void {
  if (pauseCount++ === 0) for (const hook of hooks) hook.disable()
  return () => {
    if (--pauseCount === 0) for (const hook of hooks) hook.enable()
  }
}
