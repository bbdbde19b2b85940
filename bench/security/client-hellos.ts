import { once } from 'node:events'
import { connect as connectTcp } from 'node:net'
import { Duplex } from 'node:stream'
import { connect } from 'node:tls'

/** The bytes with which a client makes a server do the costly part of a handshake. `later` follows after a pause. */
export interface Opening {
  readonly first: Buffer
  readonly later?: Buffer
}

/** Replaying recorded bytes costs the server a full handshake and this process almost nothing, as in a real attack. */
export async function recordOpenings(port: number, ca: string): Promise<Readonly<Record<string, Opening>>> {
  const [hello] = await recordFlights(port, ca, 'X25519')
  // The server does not accept the first key share, so it sends a HelloRetryRequest.
  const [rejected, retried] = await recordFlights(port, ca, 'P-384:X25519')
  if (hello === undefined || rejected === undefined || retried === undefined)
    throw new Error('No ClientHello was sent.')
  return {
    whole: { first: hello },
    'in pieces': { first: hello.subarray(0, -1), later: hello.subarray(-1) },
    retried: { first: rejected, later: retried },
  }
}

async function recordFlights(port: number, ca: string, ecdhCurve: string): Promise<Buffer[]> {
  const flights: Buffer[] = []
  const tcp = connectTcp(port, '127.0.0.1')
  const socket = new Duplex({
    read: () => {},
    write(chunk: Buffer, _encoding, done) {
      flights.push(Buffer.from(chunk))
      tcp.write(chunk, done)
    },
  })
  tcp.on('data', (chunk) => socket.push(chunk))
  const client = connect({ socket, servername: 'localhost', ca, ecdhCurve })
  await once(client, 'secureConnect')
  client.on('error', () => {}).destroy()
  tcp.destroy()
  return flights
}
