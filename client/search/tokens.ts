/** Has the holders evaluate a permit's elements, verifies their proofs, and derives the tokens. */
import { INDEX_FIELDS } from '../../primitives/calls/search.ts'
import type { Group } from '../../privacy/search/group.ts'
import { batchesOf } from '../../privacy/search/messages.ts'
import type { Evaluations, SearchQuery } from '../../privacy/search/messages.ts'
import { finalize, isEvaluationValid, publicShare } from '../../privacy/search/oprf.ts'
import type { Evaluation } from '../../privacy/search/oprf.ts'
import { tokenOf } from '../../privacy/search/segment.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import type { Permit } from './permit.ts'
import type { SearchFault } from './types.ts'

/** A target with too few valid evaluations gets no tokens. Throws if no target has any. */
export async function deriveQuery(
  client: Client,
  group: Group,
  { event, targets, terms, cover, blinded, known, answers }: Permit,
  options: SignedOptions,
): Promise<{ readonly query: SearchQuery; readonly faults: SearchFault[] }> {
  const elements = blinded.map(({ element }) => element)
  const batches = batchesOf({ ...event, fields: terms.map(({ field }) => field) })
  /** For each target, the valid evaluations of its batches, by node. */
  const valid = targets.map(() => new Map<number, readonly Evaluation[]>())
  const checked = new Set<number>()
  const faults: SearchFault[] = []

  const isValid = (node: number, target: number, given: readonly Evaluation[]): boolean =>
    given.length === batches[target]!.length &&
    batches[target]!.every(({ field, positions }, i) => {
      const commitments = targets[target]!.dealing.commitments[INDEX_FIELDS.indexOf(field)]!
      const inputs = positions.map((position) => elements[position]!)
      return isEvaluationValid(group, publicShare(group, commitments, node), inputs, given[i]!)
    })
  const check = (node: number, answer: Evaluations | undefined): void => {
    checked.add(node)
    let isWrong = answer?.length !== targets.length
    for (const [target, given] of isWrong ? [] : answer!.entries()) {
      if (given === null || known[target]) continue
      if (isValid(node, target, given)) valid[target]!.set(node, given)
      else isWrong = true
    }
    if (isWrong) faults.push({ node, code: 'SEARCH_EVALUATION_WRONG' })
  }
  const isServed = (target: number): boolean =>
    known[target] !== undefined || valid[target]!.size >= targets[target]!.dealing.threshold
  const isEnough = (): boolean => {
    for (const [node, answer] of answers.signed) if (!checked.has(node)) check(node, answer)
    return targets.every((_, target) => isServed(target))
  }
  if (!isEnough()) await answers.gather(client, isEnough, options)
  if (!targets.some((_, target) => isServed(target))) throw answers.failure(faults)

  const outputs: Uint8Array[] = []
  let first = 0
  const tokens = targets.map(({ dealing, segments }, target) => {
    const start = first
    first += terms.length * segments.length
    if (!isServed(target)) return null
    if (known[target]) return known[target].map((keys) => keys.map((key) => ({ key, dates: null })))
    const holders = [...valid[target]!].slice(0, dealing.threshold)
    batches[target]!.forEach(({ positions }, i) => {
      const parts = holders.map(([node, given]) => ({ node, elements: given[i]!.elements }))
      const inputs = positions.map((position) => blinded[position]!)
      finalize(group, inputs, parts).forEach((output, at) => (outputs[positions[at]!] = output))
    })
    return terms.map(({ dated }, term) =>
      segments.map((_, i) =>
        tokenOf(outputs[start + term * segments.length + i]!, dated ? cover : undefined),
      ),
    )
  })
  return { query: { terms: terms.map(({ field, clause }) => ({ field, clause })), tokens }, faults }
}
