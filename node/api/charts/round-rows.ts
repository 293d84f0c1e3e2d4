/** The charts and approvals in one answer of `visit_rows`. */
import type { UseSources } from '../../../contracts/access/authority.ts'
import { liveDirectives } from '../../../contracts/consent/directives.ts'
import { inheritedOnCollection } from '../../../contracts/consent/inherited.ts'
import { readBackStanding } from '../../../contracts/identity/read-back.ts'
import { readAccount } from '../../../contracts/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { directiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { allowsReadBack } from '../../../primitives/calls/read-back.ts'
import { encode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { CHARTS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { RowsQuestion } from '../../../rpc/methods/visit.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type { VisitRows } from '../../../rpc/shapes/visit.ts'
import { chartState, listRows } from './chart-rows.ts'
import { maySeeChart } from './chart.ts'

/** A longer log is left to `chart_changes`, so that it holds up no other request. */
const CHART_BYTES = 128 * 1024
const ROUND_BYTES = 1024 * 1024

/** Null for a chart that the caller does not keep, or that does not fit. */
export function chartsOfRound(
  sources: UseSources,
  asked: NonNullable<RowsQuestion['charts']>,
  caller: Caller,
): NonNullable<VisitRows['charts']> {
  const { reader, protocol } = sources
  const nowMs = Number(sources.timeMs)
  let room = ROUND_BYTES
  return asked.map(({ subject, from }) => {
    const id = fromHex(subject)
    if (room <= 0 || protocol < CHARTS_PROTOCOL || !maySeeChart(reader, id, caller, nowMs))
      return null
    try {
      const rows = listRows(reader, id, from, false, { page: CHART_BYTES, whole: CHART_BYTES })
      const collection = liveDirectives(reader, id)
        .filter(({ terms }) => terms.rules.some(({ actions }) => actions.includes('collect')))
        .concat(inheritedOnCollection(sources, id))
        .map(({ patient, terms }) => ({
          patient: toHex(patient),
          terms: toHex(encode(directiveTerms, terms)),
        }))
      const chart = { ...chartState(reader, id), rows, collection }
      room -= JSON.stringify(chart).length
      return room < 0 ? null : chart
    } catch (error) {
      if (errorCode(error) !== 'RPC_RESPONSE_TOO_LARGE') throw error
      room -= CHART_BYTES
      return null
    }
  })
}

export function mayReadBack({ reader }: UseSources, id: Uint8Array, { member }: Caller): boolean {
  const account = readAccount(reader, id)
  return account?.member === member && allowsReadBack(readBackStanding(reader, id, account))
}
