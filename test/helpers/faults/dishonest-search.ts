// Makes a node of this process sign wrong answers to searches. A process of its own can load a
// module that calls one of these with `node --import`. Each returns a function that ends the lying.
import { SearchResponder } from '../../../node/search/responder.ts'

function alter(method, node, change) {
  const honest = SearchResponder.prototype[method]
  SearchResponder.prototype[method] = async function (...args) {
    const answer = await honest.apply(this, args)
    return this.node === node ? change(answer) : answer
  }
  return () => void (SearchResponder.prototype[method] = honest)
}

/** The node leaves out the first handle of every page. `height` replaces the one that it states. */
export const hideHits = (node, height) =>
  alter('lookUp', node, (answer) => ({
    height: height ?? answer.height,
    page: { ...answer.page, handles: answer.page.handles.slice(1) },
  }))

/** The node swaps the two halves of each proof. */
export const evaluateWrongly = (node) =>
  alter('evaluate', node, (targets) =>
    targets.map((batches) =>
      batches.map(({ elements, proof }) => ({
        elements,
        proof: Uint8Array.of(...proof.subarray(32), ...proof.subarray(0, 32)),
      })),
    ),
  )

/** The node says that it has no key shares for the first index of a search. */
export const loseShares = (node) => alter('evaluate', node, (targets) => targets.with(0, null))
