/**
 * Finds the gaps in a patient's chart: records that are erased, withdrawn or unreadable. A gap may
 * have ended a medication or a pregnancy, which must then not count as current. Only its labels can
 * tell.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { PREGNANCY_MS, type ChartHistory } from '../../clinical/current/current-items.ts'
import { monthOf } from '../../clinical/current/pregnancy-ends.ts'
import {
  endsPregnancyIn,
  PREGNANCY_TYPES,
  SUMMARY_RULE,
} from '../../institution/charts/summary-rule.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import {
  flagsOf,
  newestOf,
  recordIdOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { StoredAccount } from './stored-account.ts'

/** Whether the confidentiality is above normal (`N`). */
export const isRestricted = (entry: ChartEntry): boolean =>
  !isWithinConfidentiality(decodeFlags(flagsOf(entry)).confidentiality, 'N')

/**
 * Whether a record may bear on a pregnancy. Such a record has the summary's flag, but one of
 * release 0.3.0 may have only its level.
 */
export const mayBeOfPregnancy = (account: StoredAccount, entry: ChartEntry): boolean =>
  (decodeFlags(flagsOf(entry)).summary || isRestricted(entry)) &&
  account.isOf(PREGNANCY_TYPES, entry)

/** The block time at which the entry was stored. */
export const storedMsOf = ({ rows }: ChartLog, { position }: ChartEntry): number =>
  Number(rows[position]!.timeMs)

/**
 * Whether the record was withdrawn as another patient's, and so ended nothing. An erasure that
 * waits also shows as a withdrawal, and does not count.
 */
function wasMisfiled({ chart }: ChartLog, entry: ChartEntry): boolean {
  const awaitsErasure = chart.isClosed || chart.waiting.has(bytesToText(recordIdOf(chart, entry)))
  return entry.state === 'withdrawn' && entry.reason === 'wrong-patient' && !awaitsErasure
}

function monthsBetween(fromMs: number, untilMs: number): string[] {
  const months = new Set([monthOf(untilMs)])
  for (let ms = fromMs; ms < untilMs; ms += 28 * DAY_MS) months.add(monthOf(ms))
  return [...months]
}

/**
 * Returns the tests for gaps that `findCurrentItems` needs. `erased` are the merged accounts that
 * were erased altogether, whose tags say nothing any more.
 */
export function findGaps(
  accounts: readonly StoredAccount[],
  erased: readonly ChartLog[],
  nowMs: number,
): Omit<ChartHistory, 'storedMs'> {
  // A gap is the newest version of a record that is not live, lacks its key, or did not open.
  const gaps = accounts.flatMap((account) =>
    account.log.chart.entries
      .filter((entry) => newestOf(entry) === entry && entry.labels.kinds.includes('instance'))
      .filter(
        (entry) => entry.state !== 'live' || !account.isKept(entry) || account.unread.has(entry),
      )
      .filter((entry) => !wasMisfiled(account.log, entry))
      .map((entry) => ({ account, entry })),
  )
  const possibleEnds = gaps.filter(({ account, entry }) => mayBeOfPregnancy(account, entry))
  return {
    hasGap: memoize((type) => {
      const types = [type]
      // A report has at least the level of the test that it lists, so only a restricted one counts.
      return gaps.some(
        ({ account, entry }) =>
          account.isOf(types, entry) && (type !== 'DiagnosticReport' || isRestricted(entry)),
      )
    }),
    /** Whether a missing record may have ended a pregnancy since this time. */
    mayHaveEndedSince(ms) {
      // A day on either side allows for dates without a time.
      const sinceMs = ms - DAY_MS
      const months = monthsBetween(Math.max(sinceMs, nowMs - 3 * PREGNANCY_MS), nowMs + DAY_MS)
      const isLater = (log: ChartLog, entry: ChartEntry): boolean =>
        storedMsOf(log, entry) >= sinceMs
      if (erased.some((log) => log.chart.entries.some((entry) => isLater(log, entry)))) return true
      return possibleEnds.some(({ account: { log, tagOf }, entry }) => {
        const endsIn = (month: string): boolean => hasTag(entry, tagOf(endsPregnancyIn(month)))
        // The month is unknown if the tag has none, or if the importer predates today's summary
        // rule and so may not have looked for an end. The time of storing then decides.
        const isUnknown = endsIn('') || !hasTag(entry, tagOf(SUMMARY_RULE))
        return months.some(endsIn) || (isUnknown && isLater(log, entry))
      })
    },
  }
}
