/** Gives a patient's tag key to the patient's recovered wallet, or to a representative. */
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { tagKeyGiver } from '../../contracts/guardians/tag-key.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { Logger } from '../../primitives/ports.ts'
import { sealTagKey, tagKeyDelivery, tagKeyRequest } from '../../privacy/tag-key-delivery.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

const SCHEDULE = { firstMs: 2_000, intervalMs: 2_000, retryMs: 2_000 } as const

export interface GiverParts {
  readonly client: Client
  readonly keys: Pick<CustodianKeys, 'tagKey'>
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  /** Whether this is an inherited chart that is still being restored. */
  readonly isPending?: (subject: Uint8Array) => Promise<boolean>
  readonly logger: Logger
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

/** Returns the task that answers the requests for tag keys that wait at the member's node. */
export function tagKeysTask({ member }: { readonly member: number }, parts: GiverParts): Task {
  const { client, keys, erasuresApplied, logger, changes, signal } = parts
  /**
   * Whether the last pass found requests. If so, the task polls again, because the node lists one
   * batch at a time, and a request may not have been provable yet.
   */
  let hadRequests = false

  /**
   * Answers the waiting requests. The node only says who asks. Whether they may, and to which key,
   * is proven.
   */
  async function answerRequests(): Promise<void> {
    const { items } = await client.callSigned('family_tagKeyRequests', {}, { signal, retries: 0 })
    hadRequests = items.length > 0
    for (const item of items) {
      const request = decode(tagKeyRequest, bytesOf('items', item))
      const state = remoteState(client, 'final', { signal })
      const giver = await state.read((reader) =>
        tagKeyGiver(reader, request, state.notBefore(client.nowMs())),
      )
      // The ledger must name this member to answer, and an inherited chart must be restored first.
      if (giver !== member || (await parts.isPending?.(request.subject))) continue
      await erasuresApplied()
      const tagKey = await keys.tagKey(request.subject)
      const sealed = await sealTagKey(client.chain.id, request, tagKey, client.signer().signer)
      const delivery = toHex(encode(tagKeyDelivery, sealed))
      await client.callSigned('family_tagKeyAnswer', { delivery }, { signal })
      const parties = { subject: toHex(request.subject), recipient: toHex(request.recipient) }
      logger.info({ ...parties, found: tagKey !== undefined }, 'answered a request for a tag key')
    }
  }

  const failure = 'requests for tag keys were not answered'
  const pass = (): Promise<void> => answerRequests().catch(rethrowUnlessBeforeUpgrade)
  return { schedule: SCHEDULE, failure, pass, changes, hasWorkLeft: () => hadRequests }
}
