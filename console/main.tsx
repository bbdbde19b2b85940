import { render } from 'preact'
import { clusterName } from './api/cluster-name.ts'
import { startRouter } from './ui/router.ts'
import { App } from './shell/app.tsx'

document.title = `${clusterName.value} · Synod`
startRouter()
render(<App />, document.body)
