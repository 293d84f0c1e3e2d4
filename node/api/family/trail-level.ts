/**
 * Leaves out of a representative's view of a trail the requests for records above their level. An
 * entry comes with its proof, which lists all that was opened, so it cannot be shown in part.
 */
import { originsOf } from '../../../contracts/charts/placement.ts'
import { ChartIndex } from '../../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../../contracts/charts/volumes/entries.ts'
import { appointmentOf } from '../../../contracts/guardians/levels.ts'
import { readRecord, readVersion, type Reader } from '../../../contracts/index.ts'
import { equalBytes, fromHex } from '../../../primitives/bytes.ts'
import type { DecisionEvent } from '../../../primitives/calls/access.ts'
import { flagsOf, newestOf } from '../../../primitives/calls/charts/chart-log.ts'
import { WHOLE_CHART, type OpenedPack } from '../../../primitives/calls/charts/chart-requests.ts'
import type { AppointmentLevel } from '../../../primitives/calls/guardians.ts'
import { isWithinConfidentiality } from '../../../primitives/calls/labels.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { maySeeChart } from '../charts/chart.ts'

/** The highest level of which a caller who may see the trail may learn. */
export function trailLevel(
  reader: Reader,
  subject: Uint8Array,
  caller: Caller,
  nowMs: number,
): AppointmentLevel {
  if (maySeeChart(reader, subject, caller, nowMs)) return 'V'
  return appointmentOf({ reader, protocol: NEWEST_PROTOCOL }, subject, fromHex(caller.account))
    .level
}

/** False too if the level is unknown, as for a packed record that was asked for and denied. */
function isFormatOneWithin(
  reader: Reader,
  { subject, record, version }: DecisionEvent,
  level: AppointmentLevel,
): boolean {
  const found = readRecord(reader, record)
  if (found === undefined || !equalBytes(found.subject, subject)) return false
  return [version || found.latest, found.latest].every((number) =>
    readVersion(reader, record, number)?.sections.every(({ confidentiality }) =>
      isWithinConfidentiality(confidentiality, level),
    ),
  )
}

/** Judges by the present labels, so a record that is restricted later takes its reads with it. */
export function isRequestWithin(
  reader: Reader,
  decision: DecisionEvent,
  opened: readonly OpenedPack[],
  level: AppointmentLevel,
): boolean {
  if (opened.length === 0)
    return equalBytes(decision.record, WHOLE_CHART) || isFormatOneWithin(reader, decision, level)
  const chart = new IndexedEntries(new ChartIndex(reader, decision.subject))
  return opened.every(({ pack, slots }) => {
    const origins = originsOf(reader, pack)
    return slots.every((slot) => {
      const place = origins?.of(slot)
      const entry = place && chart.inSlot(place.position, place.slot)
      if (entry === undefined) return false
      return [entry, newestOf(entry)].every((each) =>
        isWithinConfidentiality(decodeFlags(flagsOf(each)).confidentiality, level),
      )
    })
  })
}
