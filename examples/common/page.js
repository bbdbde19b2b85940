// What the three pages share: a client that gets its tokens from the page's own server.
import { createSynodClient } from '/synod-client/client.js'

export const $ = (selector) => document.querySelector(selector)

/** Calls the page's own server. */
export async function post(path, body = {}) {
  const headers = { 'Content-Type': 'application/json' }
  const response = await fetch(path + location.search, { method: 'POST', headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
  $('#problem').textContent = ''
  return response.json()
}

export const synod = createSynodClient(await (await fetch('/brokers')).json(), {
  // The client calls this whenever it needs a token. If the call fails, open feeds wait, and the client tries again.
  token: async () => (await post('/token')).token,
  onConnection(isConnected) {
    $('#connection').textContent = isConnected ? 'Live' : 'Reconnecting…'
    $('#connection').className = isConnected ? 'good' : 'bad'
  },
})

/** Creates an element. Strings among the children become text, so a record cannot inject HTML. */
export function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties)
  node.append(...children)
  return node
}

addEventListener('unhandledrejection', ({ reason }) => ($('#problem').textContent = reason.message))
