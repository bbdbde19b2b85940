import { WebSocket } from 'ws'

/** Imitates `wscat -c URL`, so that the tests do not have to download wscat. */
const [flag, url] = process.argv.slice(2)
if (flag !== '-c' || url === undefined) throw new Error('Only `wscat -c URL` is known here.')
const socket = new WebSocket(url)
socket.on('open', () => console.log('Connected (press CTRL+C to quit)'))
socket.on('message', (data: Buffer) => console.log(`< ${data.toString()}`))
