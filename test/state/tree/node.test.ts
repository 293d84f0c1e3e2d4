// Goal: a node that is changed in place as bytes is the node that the plain rule gives. Method: random changes beside a list of slots that is joined anew each time.
import * as fc from 'fast-check'
import t from 'tap'
import { deepStrictEqual } from 'node:assert'
import { digestOf } from '../../../state/tree/digest.ts'
import { join, Leaf, type Subtree } from '../../../state/tree/subtree.ts'
import { SLOTS } from '../../../state/tree/layout.ts'
import { TreeNode } from '../../../state/tree/node.ts'

const digest = fc.uint8Array().map(digestOf)
const subtree: fc.Arbitrary<Subtree> = fc.oneof(fc.constant(null), digest, fc.tuple(digest, digest).map(([key, value]) => new Leaf(key, value)))
const changes = fc.array(fc.record({ slot: fc.nat(SLOTS - 1), subtree }))

function mustHold(node: TreeNode, slots: readonly Subtree[]): void {
  const expected = (position: number): Subtree => (position >= SLOTS ? slots[position - SLOTS] ?? null : join(expected(2 * position), expected(2 * position + 1)))
  for (let position = 1; position < 2 * SLOTS; position++) deepStrictEqual(node.subtree(position), expected(position))
}

t.test('after any changes every position is the join of its halves, also when read from the row, and the node before is untouched', async (t) => {
  await t.resolves(fc.assert(fc.property(fc.array(changes), (rounds) => {
    const slots: Subtree[] = []
    let node = TreeNode.EMPTY
    for (const round of rounds) {
      const next = node.with(round)
      mustHold(node, slots)
      for (const change of round) slots[change.slot] = change.subtree
      mustHold(next, slots)
      mustHold(TreeNode.decode(next.encode(), ''), slots)
      node = next
    }
  }), { numRuns: 300, seed: 1 }))
})

t.test('the largest node fits, and emptied it is the empty one', async (t) => {
  const leaves = Array.from({ length: SLOTS }, (_, i) => new Leaf(digestOf(Uint8Array.of(i)), digestOf(Uint8Array.of(i, i))))
  const full = TreeNode.EMPTY.with(leaves.map((leaf, slot) => ({ slot, subtree: leaf })))
  mustHold(full, leaves)
  t.equal(full.with(leaves.map((_, slot) => ({ slot, subtree: null }))).keptBytes, TreeNode.EMPTY.keptBytes)
})

t.test('a row that is short, long, or has a leaf in an unused slot is damage', async (t) => {
  for (const [head, rest] of [[[0, 0, 0], 0], [[0, 1, 0, 0], 31], [[0, 1, 0, 0], 5000], [[0, 1, 0, 2], 64]] as const) {
    t.throws(() => TreeNode.decode(Uint8Array.of(...head, ...new Uint8Array(rest)), 'a'), { code: 'STATE_DAMAGED', details: { treePath: 'a' } })
  }
})
