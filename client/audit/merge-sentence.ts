/** Words a merge or an unmerge, for a trail or a notice. */
import type { RpcMergeEntry } from '../../primitives/rpc-types.ts'

export function mergeSentence(
  entry: Pick<RpcMergeEntry, 'change' | 'from' | 'into'>,
  institution = 'The institution',
): string {
  const [from, into] = [entry.from, entry.into].map((id) => `account ${id.slice(0, 12)}`)
  return {
    asked: `${institution} asked whether ${from} and ${into} belong to one person. They are merged only if both wallets agree.`,
    merged: `${institution} merged ${from} with ${into}, as one patient. The refusals of each hold for both, and nothing more is shared.`,
    declined: `The merge of ${from} with ${into} was declined or withdrawn.`,
    unmerged: `${institution} undid the merge of ${from} with ${into}. Refusals made until then still hold for both.`,
    released: `The refusals of ${from} no longer hold for ${into}.`,
  }[entry.change]
}
