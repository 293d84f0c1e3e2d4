/** Handles the entries of one request that write the same record. */
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import type { Refusal } from '../../../core/refusal.ts'
import { identifierNames, normalizeCondition } from '../shared/bundle-references.ts'
import { deduplicationNames } from '../shared/lasting-names.ts'
import type { RefusalsByWrite } from '../shared/outcome.ts'
import { writtenTwice } from '../shared/refusals.ts'
import {
  allTargets,
  resourceToStore,
  type WriteTarget,
  type WriteTargets,
} from '../shared/targets.ts'
import type { Warning, Write } from '../shared/write.ts'

interface ResolvedRepeats {
  /** The targets, where each tolerated repeat points at the first entry's record and stores nothing. */
  readonly targets: WriteTargets
  readonly warnings: readonly Warning[]
  readonly refusals: RefusalsByWrite
}

const comparableContent = (target: WriteTarget): string =>
  JSON.stringify({ ...resourceToStore(target), id: undefined })

/**
 * Lets the first entry count if a provider or a conditional create is repeated, as exports often do.
 * Any other repeat is refused.
 */
export function resolveRepeats(found: WriteTargets): ResolvedRepeats {
  const targets = new Map(found)
  const warnings: Warning[] = []
  const refusals = new Map<Write, Refusal>()
  const first = new Map<string, WriteTarget>()
  for (const target of allTargets(found)) {
    const { chart, chartRecord, placed, attributed } = target
    const { write } = placed
    const condition = normalizeCondition(write)
    const inChart = (name: string): string => `${chart.account} ${name}`
    const names = [toHex(chartRecord.record)]
    if (chart.isInstitutionChart) names.push(...deduplicationNames(write, chart))
    if (condition !== undefined) names.push(inChart(condition))
    const earlier = names.flatMap((name) => first.get(name) ?? [])[0]
    const isNew = latestVersion(chartRecord) === 0
    if (earlier === undefined || (!isNew && earlier.id !== target.id)) {
      // A later condition may ask for another identifier of this resource.
      const offered = condition === undefined ? [] : identifierNames(write).map(inChart)
      for (const name of [...names, ...offered]) first.set(name, target)
    } else if (chart.isInstitutionChart || (!write.isUpdate && write.condition !== undefined)) {
      const own = targets.get(write)!
      const repeat = { ...earlier, placed, attributed, keepsStored: true }
      targets.set(write, own.with(own.indexOf(target), repeat))
      const message = `an earlier entry is the same ${write.type}, and was stored instead`
      if (comparableContent(target) !== comparableContent(earlier))
        warnings.push({ write, message })
    } else {
      refusals.set(write, writtenTwice())
    }
  }
  return { targets, warnings, refusals }
}
