// Joins the arguments of several `registerPack` calls into a round with real receipts.
import {
  columnsOf,
  packsOf,
  revealResults,
  roundReceiptBytes,
} from '../../../primitives/calls/charts/rounds.ts'
import { signerOf } from '../contract-world.ts'

const byNode = (node, message) => signerOf(`node ${node}`).sign(message)

/** The holders and the keepers of copies are those of the first pack. */
export function roundArgs(packs, { chain, secret, member = 1, sign = byNode }) {
  const [{ dealing, receipts }] = packs
  const { threshold } = dealing
  const holders = dealing.holders.map(({ node }, at) => {
    const roots = packs.map((each) => each.dealing.holders[at].root)
    const keepsBlobs = receipts.some((each) => each.node === node)
    const held = { member, threshold, roots, packs: packs.map(({ pack }) => pack) }
    const message = roundReceiptBytes(chain, { ...held, blobs: keepsBlobs ? packs : [] })
    return { node, keepsBlobs, roots, signature: sign(node, message) }
  })
  const items = columnsOf(packs.map((each) => ({ ...each, importId: each.import.id })))
  return { secret, threshold, holders, items }
}

/** The items that a round has registered, as arguments of `registerPack`. */
export function registeredBy({ args, events }) {
  const results = revealResults(args, events.round.results)
  return packsOf(args)
    .map((item, at) => ({ ...item, isNew: args.items.newcomer[at] !== null }))
    .filter((_, at) => results[at] === 'OK')
}
