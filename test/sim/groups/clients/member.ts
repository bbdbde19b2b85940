import { claimOf, type GroupMember, type MemberCommit } from '../../../../src/services/groups/port/groups.ts'
import { LEASE_MS } from '../swarm.ts'
import type { TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'
import type { Work } from './held-delivery.ts'
import { MemberConnection, type Owned } from './member-connection.ts'
import { storeOutput } from './outputs.ts'

const STEP_MS = 200

interface Session {
  readonly connection: MemberConnection
  readonly handle: GroupMember
}

/**
 * A member of an ordered group. It plays both the client and the gateway's socket. It does not read the records, because
 * the plain consumers test reading; it works on the offsets that producers were given. Only in a sparse topic does it look for the gaps.
 */
export class Member {
  connection: MemberConnection | undefined
  readonly #caller: Caller
  readonly #group: TestedGroup

  constructor(caller: Caller, group: TestedGroup) {
    this.#caller = caller
    this.#group = group
  }

  async run(): Promise<void> {
    const caller = this.#caller
    const { stage, random } = caller
    let { name } = caller
    for (let count = 1; !stage.over.aborted; count++) {
      // Borrowers get records only while the group has no members.
      if (this.#group.style === 'mixed' && !stage.context.isHealed)
        await caller.sleep(random.between(0, LEASE_MS))
      const connection = (this.connection = new MemberConnection(name, caller, this.#group))
      const handle = await this.#join(connection)
      if (handle !== undefined) await this.#consume({ connection, handle })
      if (caller.suffers('change the name', 5)) name = `${caller.name}.${count}`
      await caller.backOff()
    }
  }

  async #join(connection: MemberConnection): Promise<GroupMember | undefined> {
    const caller = this.#caller
    const { name, broker } = connection
    const signal = caller.timeout(caller.suffers('hang up', 2) ? caller.random.exponential(30) : LEASE_MS / 2)
    const response = await caller.call(
      `join as ${name}`,
      async (ports) => {
        const handle = await ports.groups.join(
          this.#group.refAt(ports),
          name,
          connection,
          caller.random.chance(0.3),
        )
        if (signal.aborted) await handle.end('detach')
        else handle.start()
        return handle
      },
      { broker, signal },
    )
    if ('value' in response) return response.value
    connection.close()
    return undefined
  }

  async #consume(session: Session): Promise<void> {
    const caller = this.#caller
    const { connection } = session
    // A library leaves a silent broker, but a plain WebSocket client stays.
    const patienceMs = caller.random.pick([LEASE_MS / 2, Infinity])
    let isDraining = false
    while (connection.poll() && (connection.broker.machine.pausedForMs ?? 0) < patienceMs) {
      if (caller.stage.over.aborted || caller.suffers('leave', 0.3)) return this.#end(session, 'leave', 0)
      if (caller.suffers('crash a member', 0.3)) {
        const isAlone = connection.owned.size === 1
        const silent = [...connection.owned.values()].map((owned) => ({
          ...claimOf(owned),
          endOffset: owned.position + 1,
          isAlone,
        }))
        caller.spawn('report silence', this.#commit(session, { silent }, []))
        return this.#end(session, 'detach', caller.random.pick([0, LEASE_MS]))
      }
      if (!isDraining && caller.suffers('drain', 0.3)) {
        isDraining = true
        await caller.call('drain', async () => session.handle.drain(), { broker: connection.broker })
      }
      if (isDraining && connection.owned.size === 0) return this.#end(session, 'leave', 0)
      // After a hang, the member carries on with partitions that it may have lost.
      const partitions = [...connection.owned.values()]
      if (caller.suffers('hang', 0.3)) await this.#hang(connection)
      for (const owned of partitions) await this.#step(session, owned)
      await caller.sleep(caller.random.exponential(STEP_MS))
    }
    this.#end(session, 'detach', 0)
  }

  /** Either the whole process hangs, or only its handler, while the socket still answers pings. */
  async #hang(connection: MemberConnection): Promise<void> {
    const caller = this.#caller
    const endMs = caller.nowMs + caller.random.between(0, 2 * LEASE_MS)
    if (caller.random.chance(0.6)) connection.silentSinceMs = caller.nowMs
    while (caller.nowMs < endMs && connection.poll()) await caller.sleep(STEP_MS)
    connection.silentSinceMs = undefined
  }

  /** Works on the next few records of a partition, and commits them without waiting for the response. */
  async #step(session: Session, owned: Owned): Promise<void> {
    const { connection } = session
    const { random, stage } = this.#caller
    const { topic } = this.#group
    const { partition, fence, position: first } = owned
    const logStart = stage.clients.trims.shownFrom(topic, partition)
    owned.position = Math.max(first, logStart)
    const count = connection.isPaused ? 0 : 1 + random.integer(8)
    const end = Math.min(owned.position + count, this.#group.knownEnd(partition))
    const works = await this.#process(connection, owned, end)
    const last = works.at(-1)
    const claim = { partition, fence }
    const positions =
      owned.position > first
        ? [{ ...claim, nextOffset: owned.position, ...(logStart > first && { logStart }) }]
        : []
    const failed =
      last?.result === 'failed' ? [{ ...claim, offset: owned.position, delayMs: last.delayMs }] : []
    const release = owned.isRevoking && random.chance(0.5) ? [claim] : []
    const extend = owned.isRevoking && release.length === 0 ? [claim] : []
    if (failed.length + release.length > 0) connection.drop(claim)
    else if (positions.length + extend.length === 0) return
    const commit = () => this.#commit(session, { positions, failed, release, extend }, works)
    this.#caller.spawn('commit', commit())
    if (this.#caller.suffers('repeat a request', 3))
      this.#caller.spawn('late commit', this.#caller.sleep(random.exponential(LEASE_MS / 3)).then(commit))
  }

  /** Advances the position up to `end`, or to the first record that fails. */
  async #process(connection: MemberConnection, owned: Owned, end: number): Promise<Work[]> {
    const caller = this.#caller
    const { name: client, openedMs: askedMs } = connection
    const { partition, fence, source } = owned
    const works: Work[] = []
    const { sparse } = this.#group
    const read = owned.position < end ? await sparse?.read(caller, partition, owned.position) : undefined
    // The member may have lost the partition during the read.
    if (sparse !== undefined)
      end = connection.owned.get(partition) === owned ? Math.min(end, read?.nextOffset ?? 0) : 0
    for (; owned.position < end; owned.position++) {
      if (read?.offsets.includes(owned.position) === false) continue
      const input = { partition, offset: owned.position, source, fence }
      const delayMs = caller.suffers('fail') ? caller.random.integer(3_000) : undefined
      const result = delayMs !== undefined || this.#group.isPoison(input) ? 'failed' : 'done'
      if (result === 'done' && !(await storeOutput(caller, this.#group, input))) break
      const records = [
        [partition, input.offset, input.offset === owned.nextOffset ? owned.attempt : 1] as const,
      ]
      // The work takes no time, because the connection records the ownership.
      const times = {
        askedMs,
        receivedMs: caller.nowMs,
        finishedMs: caller.nowMs,
        leaseEndMs: Number.MAX_VALUE,
      }
      works.push({ type: 'work', client, records, source, fence, ...times, result, delayMs })
      if (result === 'failed') break
    }
    this.#group.history.push(...works)
    return works
  }

  async #commit(
    { connection, handle }: Session,
    commit: MemberCommit,
    works: readonly Work[],
  ): Promise<void> {
    if (!connection.isBrokerAlive) return
    const response = await this.#caller.call('commit', () => handle.commit(commit), {
      broker: connection.broker,
      expected: ['member-fenced'],
    })
    if (!('value' in response)) connection.close()
    else if (response.value.length === 0) for (const work of works) work.confirmedMs ??= this.#caller.nowMs
  }

  /** The broker notices the end of the connection after `delayMs`. The member may have rejoined elsewhere by then. */
  #end({ connection, handle }: Session, how: 'leave' | 'detach', delayMs: number): void {
    const caller = this.#caller
    connection.close()
    const end = async (): Promise<void> => {
      await caller.sleep(delayMs)
      if (connection.isBrokerAlive)
        await caller.call(how, () => handle.end(how), { broker: connection.broker })
    }
    caller.spawn(how, end())
  }
}
