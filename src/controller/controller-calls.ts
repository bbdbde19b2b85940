import { json, type Call, type CallEffect } from '../partition/routing/call.ts'
import { CONTROLLER_GROUP } from '../types/ids.ts'
import { isLeaderless, SynodError } from '../errors.ts'
import type { Router } from '../partition/routing/router.ts'
import type { Controller } from './controller.ts'
import type { MetadataGroup } from './metadata/metadata-group.ts'
import type { ControllerAnswer, ControllerRequest } from './requests.ts'

const CONTROLLER_TIMEOUT_MS = 6_000
/** How long an answer waits for this broker to learn what the controller decided. */
const LEARN_TIMEOUT_MS = 3_000

/** Asks the controller, whichever broker that is. */
export class ControllerCalls {
  readonly #group: MetadataGroup
  readonly #request: Call<ControllerRequest, ControllerAnswer>
  readonly #introduction: Call<ControllerRequest, ControllerAnswer>
  readonly #router: Router
  #asking: Promise<void> | undefined
  #askingNext: Promise<void> | undefined

  constructor(group: MetadataGroup, controller: Controller, router: Router) {
    this.#group = group
    this.#router = router
    const shape = { request: json<ControllerRequest>(), reply: json<ControllerAnswer>(), effect: effectOf }
    this.#request = router.calls.define({
      ...shape,
      name: 'controller',
      run: (request) => controller.handle(request),
    })
    this.#introduction = router.calls.define({
      ...shape,
      name: 'introduction',
      run: (request) => this.#ask(request),
    })
  }

  /** Asks for a change; resolves when this broker knows of it too, so that the next request here finds it. */
  async change(request: ControllerRequest): Promise<ControllerAnswer> {
    return this.#learned(await this.#ask(request))
  }

  /**
   * The same from a broker that the cluster does not know yet, or no more: nobody sends it heartbeats, so each voter that it knows
   * of is asked, whether it is alive or not. They pass it on: others may vote by now, and the controller may be one of those.
   */
  async introduce(request: ControllerRequest): Promise<ControllerAnswer> {
    const { calls } = this.#router
    const context = { group: CONTROLLER_GROUP, timeoutMs: CONTROLLER_TIMEOUT_MS }
    let reason: unknown
    for (const voter of this.#group.voters) {
      if (voter === calls.self) continue
      try {
        return await this.#learned(await calls.at(voter, this.#introduction, request, context))
      } catch (error) {
        if (error instanceof SynodError && !isLeaderless(error)) throw error
        reason = error
      }
    }
    throw new SynodError('no-leader', 'No controller answers this broker yet.', { cause: reason })
  }

  async #learned(answer: ControllerAnswer): Promise<ControllerAnswer> {
    try {
      await this.#group.reached(answer.slot, LEARN_TIMEOUT_MS)
    } catch (error) {
      // The cluster has decided it: whatever keeps this broker from knowing, it must not be told as undone.
      throw new SynodError('outcome-unknown', 'The change is made, but this broker has not learned it yet.', {
        hint: 'Look in a moment whether it is there, or ask another broker.',
        retryAfterMs: 1_000,
        cause: error,
      })
    }
    return answer
  }

  /**
   * Asks how far the controller is, and waits until this broker is as far. Those who come while a question is under way share
   * the next one: an answer given before they asked could be too old for them.
   */
  catchUp(): Promise<void> {
    const asking = this.#asking
    if (asking === undefined) {
      this.#asking = this.#ask({ kind: 'position' })
        .then(({ slot }) => this.#group.reached(slot, LEARN_TIMEOUT_MS))
        .finally(() => (this.#asking = undefined))
      return this.#asking
    }
    this.#askingNext ??= asking
      .catch(() => {})
      .then(() => {
        this.#askingNext = undefined
        return this.catchUp()
      })
    return this.#askingNext
  }

  #ask(request: ControllerRequest): Promise<ControllerAnswer> {
    const routed = { group: CONTROLLER_GROUP, replicas: this.#group.voters }
    return this.#router.atLeader(routed, this.#request, request, CONTROLLER_TIMEOUT_MS)
  }
}

/** A delete that is sent again could delete a topic that was made anew in between. */
function effectOf({ kind }: ControllerRequest): CallEffect {
  if (kind === 'position') return 'read-only'
  return kind === 'deleteTopic' ? 'not-idempotent' : 'idempotent'
}
