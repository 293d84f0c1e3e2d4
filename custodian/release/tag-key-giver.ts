/** Gives a patient's tag key to the patient's recovered wallet, or to a representative. */
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { tagKeyGiver } from '../../contracts/guardians/tag-key.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import { repeat } from '../../host/repeat.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { Logger } from '../../primitives/ports.ts'
import { sealTagKey, tagKeyDelivery, tagKeyRequest } from '../../privacy/tag-key-delivery.ts'
import { unlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

const POLL_MS = 2_000

export interface GiverParts {
  readonly client: Client
  readonly keys: Pick<CustodianKeys, 'tagKey'>
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  readonly logger: Logger
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
}

export class TagKeyGiver {
  readonly #member: number
  readonly #parts: GiverParts
  readonly #stop = new AbortController()
  /** The node lists one batch at a time, and a request may not be provable yet. */
  #hadRequests = false
  #running: Promise<void> | undefined

  constructor({ member }: { readonly member: number }, parts: GiverParts) {
    this.#member = member
    this.#parts = parts
  }

  start(): void {
    const { logger, changes } = this.#parts
    const failure = 'requests for tag keys were not answered'
    this.#running ??= repeat(
      { firstMs: POLL_MS, intervalMs: POLL_MS, retryMs: POLL_MS },
      { signal: this.#stop.signal, logger, failure, changes, hasWorkLeft: () => this.#hadRequests },
      () => this.pass().catch(unlessBeforeUpgrade),
    )
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** The node only says who asks. Whether they may, and to which key, is proven. */
  async pass(): Promise<void> {
    const { client, keys, erasuresApplied, logger } = this.#parts
    const { signal } = this.#stop
    const { items } = await client.callSigned('family_tagKeyRequests', {}, { signal, retries: 0 })
    this.#hadRequests = items.length > 0
    for (const item of items) {
      const request = decode(tagKeyRequest, bytesOf('items', item))
      const state = remoteState(client, 'final', { signal })
      const giver = await state.read((reader) =>
        tagKeyGiver(reader, request, state.notBefore(client.nowMs())),
      )
      if (giver !== this.#member) continue
      await erasuresApplied()
      const tagKey = await keys.tagKey(request.subject)
      const sealed = await sealTagKey(client.chain.id, request, tagKey, client.signer().signer)
      const delivery = toHex(encode(tagKeyDelivery, sealed))
      await client.callSigned('family_tagKeyAnswer', { delivery }, { signal })
      const parties = { subject: toHex(request.subject), recipient: toHex(request.recipient) }
      logger.info({ ...parties, found: tagKey !== undefined }, 'answered a request for a tag key')
    }
  }
}
