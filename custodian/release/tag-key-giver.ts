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
  /** Whether an inherited chart is not whole yet. */
  readonly isPending?: (subject: Uint8Array) => Promise<boolean>
  readonly logger: Logger
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

export function tagKeysTask({ member }: { readonly member: number }, parts: GiverParts): Task {
  const { client, keys, erasuresApplied, logger, changes, signal } = parts
  /** The node lists one batch at a time, and a request may not be provable yet. */
  let hadRequests = false

  /**
   * Answers the waiting requests. The node only says who asks. Whether they may, and to which key,
   * is proven.
   */
  async function answerRequests(): Promise<void> {
    const { items } = await client.callSigned('family_tagKeyRequests', {}, { signal, retries: 0 })
    /** Whether to poll again. */
    hadRequests = items.length > 0
    for (const item of items) {
      const request = decode(tagKeyRequest, bytesOf('items', item))
      const state = remoteState(client, 'final', { signal })
      const giver = await state.read((reader) =>
        tagKeyGiver(reader, request, state.notBefore(client.nowMs())),
      )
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
