/** Maps an ORU message: a DiagnosticReport for each OBR, with its Observations and Specimens. */
import type { Chart, Reference } from './chart.ts'
import { concept, conceptKey, UNKNOWN } from './codes.ts'
import { entityIdentifier, identifierKey, type Identifier } from './datatypes.ts'
import { table } from './json.ts'
import { cutBefore, cutOrders, named, type Segment } from './message.ts'
import { addObservations, notesAfter } from './observations.ts'

const reportStatus = table({
  registered: 'O I S',
  partial: 'A R N',
  preliminary: 'P',
  corrected: 'C M',
  final: 'F',
  cancelled: 'X',
})
const resultStatus = table({ preliminary: 'P', corrected: 'C', final: 'F', cancelled: 'X' })
const category = table({
  laboratory: 'BG BLB CH CP HM IMM LAB MB MCB MYC OSL SP SR TX VR',
  imaging: 'CT CUS NMR NMS OUS RAD RUS RX VUS XRC',
})

export function mapResults(chart: Chart): void {
  const [beforeOrders, ...orders] = cutOrders(chart.segments, 'OBR')
  addObservations(chart, beforeOrders, {})
  for (const order of orders) {
    const at = order.findIndex(({ name }) => name === 'OBR')
    addObservations(chart, at < 0 ? order : order.slice(0, at), {})
    if (at >= 0) addReport(chart, order.slice(at), named(order, 'ORC')[0])
  }
}

function addReport(chart: Chart, segments: readonly Segment[], orc: Segment | undefined): void {
  const { times, facility } = chart
  const obr = segments[0]!
  const number = (field: number, type: string): Identifier | undefined => {
    const [own, common] = [obr, orc].map(
      (one) => one && entityIdentifier(one.first(field), facility, type),
    )
    return own ?? common
  }
  const [placer, filler] = [number(2, 'PLAC'), number(3, 'FILL')]
  // A standing order has one placer number for many results. OBR-26 tells child orders apart.
  const order = identifierKey(filler) ?? [
    identifierKey(placer),
    obr.get(7) || (placer ? '' : chart.digest),
  ]
  const key = JSON.stringify([order, conceptKey(obr.first(4)), obr.get(26, 1), obr.get(26, 2)])
  const [results, ...specimenGroups] = cutBefore(segments, ({ name }) => name === 'SPM')
  const specimens = specimenGroups.map(([spm]) => addSpecimen(chart, spm!, key))
  const heading = {
    key,
    effective: times.dateTime(obr, 7),
    status: resultStatus(obr.get(25)),
    category: category(obr.get(24)) ?? (specimens.length > 0 ? 'laboratory' : undefined),
    specimen: specimens.length === 1 ? specimens[0] : undefined,
  }
  const result = addObservations(chart, results, heading)
  specimenGroups.forEach((group, at) => {
    addObservations(chart, group, { ...heading, key: `${key} SPM`, specimen: specimens[at] })
  })
  chart.add('DiagnosticReport', [key], {
    identifier: [placer, filler],
    status: reportStatus(obr.get(25)) ?? 'unknown',
    category: [concept(obr.first(24), 'HL70074')],
    code: concept(obr.first(4)) ?? UNKNOWN,
    subject: chart.subject,
    encounter: chart.encounter,
    effectiveDateTime: heading.effective,
    issued: times.instant(obr, 22),
    specimen: specimens,
    result,
    conclusion: notesAfter(segments, 'OBR'),
  })
}

function addSpecimen(chart: Chart, spm: Segment, orderKey: string): Reference {
  const { times } = chart
  const value = spm.get(2, 2) || spm.get(2, 1)
  const [start, end] = [times.dateTime(spm, 17), times.dateTime(spm, 17, 2)]
  return chart.add('Specimen', [orderKey, value], {
    identifier: [{ value }],
    type: concept(spm.first(4), 'HL70487'),
    subject: chart.subject,
    receivedTime: times.dateTime(spm, 18),
    collection: {
      ...(end
        ? { collectedPeriod: times.period(start, end, 'SPM-17') }
        : { collectedDateTime: start }),
      method: concept(spm.first(7)),
      bodySite: concept(spm.first(8)),
    },
    note: [{ text: spm.first(14).text() }],
  })
}
