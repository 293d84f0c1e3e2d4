/** Reads which visits an A45 moves to its patient, and from whom. */
import type { VisitMove } from '../conversion.ts'
import { patientIdentifiers, type Chart } from './chart.ts'
import { identifier, identifierKey } from './datatypes.ts'
import { requireWithinLimit, named } from './message.ts'
import { numbersIn } from './patient.ts'

/**
 * Reads a move from each pair of MRG and PV1. A move between two billing accounts of one patient
 * gives none.
 */
export function readVisitMoves(chart: Chart): VisitMove[] {
  const { segments, facility } = chart
  const priors = chart.event === 'A45' ? named(segments, 'MRG') : []
  if (priors.length === 0) return []
  const visits = named(segments, 'PV1')
  const count = Math.max(priors.length, visits.length)
  requireWithinLimit('patientCountMax', count)
  const patientKeys = patientIdentifiers(chart.pid, [3, 2, 4], chart).map(identifierKey)

  const moves: VisitMove[] = []
  for (let at = 0; at < count; at++) {
    // Further PV1 segments share the last MRG's patient, but not its visit number.
    const mrg = priors[at] ?? priors.at(-1)!
    const [number] = patientIdentifiers(mrg, [1, 4, 2], chart)
    if (number === undefined || patientKeys.includes(identifierKey(number))) continue
    const newNumber = visits[at] && identifier(visits[at]!.first(19), facility, 'VN')
    const oldNumber = priors[at] && identifier(mrg.first(5), facility, 'VN')
    moves.push({
      from: numbersIn(mrg, chart),
      name: `${mrg.get(7, 2)} ${mrg.get(7, 1)}`,
      visit: oldNumber ?? newNumber ?? identifier(mrg.first(3), facility, 'AN'),
      newNumber,
    })
  }
  return moves
}

/** The message as the new patient's chart keeps it. She must not learn whose the visit was. */
export function withoutMrg(message: Uint8Array): Uint8Array {
  const text = Buffer.from(message).toString('latin1')
  return Buffer.from(text.replaceAll(/[\r\n]MRG.*/g, ''), 'latin1')
}
