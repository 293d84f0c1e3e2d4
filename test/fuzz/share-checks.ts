// Which key shares the ledger tells nodes to keep: none of an erased version, and one of every other.
import { keptPages } from '../../contracts/charts/kept-packs.ts'
import { dealings } from '../../contracts/charts/tables.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { demand } from './finding.ts'

/** Only these calls change what is kept of the packs that exist. */
export const changesShares = (call) => /^charts\..*(?:[eE]ras|Compaction|dropDealings)/.test(call)

export function checkShares(facts, reader) {
  for (const [subject, chart] of facts.charts) {
    const isErased = ({ state }) => chart.isErased || state === 'erased'
    const held = new Set()
    for (const page of keptPages(() => reader, fromHex(subject))) {
      for (const { pack: id, slots } of page) {
        const pack = toHex(id)
        const compaction = chart.compactions.get(pack)
        const needsDealing = slots.length > 0 && compaction?.state !== 'planned'
        demand(
          !needsDealing || reader.get(dealings, id) !== undefined,
          'shares',
          () => 'a pack that is in use has lost its dealing',
        )
        for (const slot of slots) {
          const version =
            compaction?.versions[compaction.slots.indexOf(slot)] ?? chart.slots.get(pack + slot)
          // The model has no versions for an import that is not complete.
          if (version === undefined) continue
          const kind = compaction ? `${compaction.state} compacted` : 'logged'
          demand(
            !isErased(version),
            'shares',
            () => `a ${kind} pack keeps an erased version's share`,
          )
          held.add(version)
        }
      }
    }
    // An erasure also destroys the custodian's backup copies, which the model does not follow.
    const isSafe = (each) => held.has(each) || isErased(each) || each.sections[0].isInternal
    demand(
      [...chart.slots.values()].every(isSafe),
      'shares',
      () => 'a version that is not erased has lost its share',
    )
  }
}
