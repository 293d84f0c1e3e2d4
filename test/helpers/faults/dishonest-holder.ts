// A holder of key shares that checks nothing, for a node of test/helpers/networks/serving-nodes.ts.
import { partOf } from '../../../contracts/access/chart-decision.ts'
import { finalPermit } from '../../../node/charts/permits.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { releaseShares } from '../../../privacy/packs/key-shares.ts'
import { sealRelease, shareAnswerBytes } from '../../../privacy/packs/share-messages.ts'

/** Like `ShareHolder.release`. `alter` may change the shares of each pack before they are signed. */
export function releaseRegardless({ id: node, keys, parts, charts }, alter = (shares) => shares) {
  const signer = createSigner(keys.attestation)
  return async (request) => {
    const { decision, opened } = await finalPermit(parts, request)
    const packs = await Promise.all(
      opened.packs.map(async ({ pack, slots }) => {
        const { set, roots } = (await charts.store.get(pack)).sets.at(-1)
        return alter(releaseShares(set, roots, partOf(decision), slots))
      }),
    )
    const place = { chain: parts.rules.chain, request, readerKey: decision.readerKey, node }
    const sealed = await sealRelease(place, packs)
    const signature = signer.sign(shareAnswerBytes(place, sealed))
    return { node, held: packs.map(() => true), sealed, signature }
  }
}
