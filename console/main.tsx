import { render } from 'preact'
import { startRouter } from './ui/router.ts'
import { App } from './shell/app.tsx'

startRouter()
render(<App />, document.body)
