import { withStartDeadline, type Call, type CallEffect } from '../../replication/routing/call.ts'
import { CONTROLLER_GROUP } from '../../base/ids.ts'
import { isLeaderless, SynodError } from '../../base/errors.ts'
import type { Router } from '../../replication/routing/router.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { BrokerInfo } from '../../base/topic.ts'
import type { Author } from '../access/principal.ts'
import type { Controller, ControllerRequest, ControllerResponse } from './controller.ts'
import { definitionFor } from './machine/commands.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'

const CONTROLLER_TIMEOUT_MS = 6_000
/** How long a reply waits for this broker to apply the controller's decision. */
const LEARN_TIMEOUT_MS = 3_000

/** Sends requests to the controller, and serves them while this broker is the controller. */
export class ControllerCalls {
  /** Returns a unique id, by which the controller detects a retry. */
  readonly newRequestId: () => string
  readonly #group: MetadataGroup
  readonly #request: Call<ControllerRequest, ControllerResponse>
  readonly #introduction: Call<ControllerRequest, ControllerResponse>
  readonly #router: Router

  constructor(group: MetadataGroup, controller: Controller, router: Router, newId: () => string) {
    this.newRequestId = newId
    this.#group = group
    this.#router = router
    this.#request = withStartDeadline(
      router.calls.define({
        name: 'controller',
        effect: effectOf,
        run: (request) => controller.handle(request),
      }),
      (request) => 'by' in request && request.by !== undefined,
    )
    this.#introduction = router.calls.define({
      name: 'introduction',
      effect: effectOf,
      run: (request) => this.#ask(request),
    })
  }

  /** Resolves when this broker has applied the change too, so that its next request sees it. */
  async change(request: ControllerRequest): Promise<ControllerResponse> {
    return this.#learned(await this.#ask(request))
  }

  /** Sends a request to the controller and resolves with its response, without waiting for this broker to apply the change. */
  commit(request: ControllerRequest): Promise<ControllerResponse> {
    return this.#ask(request)
  }

  /**
   * Registers this broker's addresses. A broker that was removed while it was down receives no heartbeats and cannot
   * find the controller, so it falls back to asking each voter. `isUnheard` goes straight to that fallback.
   */
  async register(broker: BrokerInfo, isUnheard = false): Promise<void> {
    const request = { kind: 'registerBroker', broker } as const
    const { replica, metadata } = this.#group
    const isKnown = replica.paxos.isVoter || metadata.broker(broker.id) !== undefined
    if (isKnown && !isUnheard)
      try {
        await this.change(request)
        return
      } catch (error) {
        if (!(error instanceof SynodError) || error.code !== 'no-quorum') throw error
      }
    await this.#introduce(request)
  }

  /**
   * Like `change`, for a broker that the cluster does not know. Such a broker gets no heartbeats, so it tries every
   * voter that it knows, alive or not. The voter forwards the request, because the controller may be a newer broker.
   */
  async #introduce(request: ControllerRequest): Promise<ControllerResponse> {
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
    throw new SynodError('no-leader', 'This broker cannot reach a controller yet.', { cause: reason })
  }

  async #learned(response: ControllerResponse): Promise<ControllerResponse> {
    try {
      await this.#group.reached(response.slot, LEARN_TIMEOUT_MS)
    } catch (error) {
      throw errorAfterCommit('this broker has not applied it yet', {
        hint: 'Check again in a moment, or ask another broker.',
        retryAfterMs: 1_000,
        cause: error,
      })
    }
    return response
  }

  /** Waits until this broker has applied all that the controller had committed at the time of the call. */
  catchUp(): Promise<void> {
    return this.#catchUp()
  }

  readonly #catchUp = sharedRun(() =>
    this.#ask({ kind: 'position' }).then(({ slot }) => this.#group.reached(slot, LEARN_TIMEOUT_MS)),
  )

  #ask(request: ControllerRequest): Promise<ControllerResponse> {
    const routed = { group: CONTROLLER_GROUP, replicas: this.#group.voters }
    const checkAwaited = 'by' in request ? (request.by as Author | undefined)?.checkAwaited : undefined
    return this.#router.atLeader(routed, this.#request, request, CONTROLLER_TIMEOUT_MS, { checkAwaited })
  }
}

/** The error for any failure after a change was committed. Any other code would tell the client that nothing has changed. */
export function errorAfterCommit(
  problem: string,
  options: ConstructorParameters<typeof SynodError>[2],
): SynodError {
  return new SynodError('outcome-unknown', `The change is committed, but ${problem}.`, options)
}

function effectOf(request: ControllerRequest): CallEffect {
  return request.kind === 'position' || request.kind === 'dryRun'
    ? 'read-only'
    : definitionFor(request).effect!
}
