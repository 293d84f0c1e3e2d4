/** Maps each IN1 of an ADT message to a Coverage. */
import type { Chart } from './chart.ts'
import { concept, standardConcept, UNKNOWN } from './codes.ts'
import { table, type Element } from './json.ts'
import { named, type Segment } from './message.ts'

/** Senders disagree on whose relation to whom IN1-17 gives, so only mutual ones are translated. */
const mutualRelationship = table({ self: 'SEL SELF', spouse: 'SPO SPOUSE', other: 'OTH OTHER' })

export function addCoverages(chart: Chart): void {
  for (const in1 of named(chart.segments, 'IN1')) {
    const payer = in1.first(4).whole(1) || in1.get(3) || in1.first(2).whole(2) || in1.get(2)
    if (payer !== '') addCoverage(chart, in1, payer)
  }
}

function addCoverage(chart: Chart, in1: Segment, payer: string): void {
  const { times } = chart
  const subscriberId = in1.get(36) || in1.get(49)
  const period = times.period(times.date(in1, 12), times.date(in1, 13), 'IN1-13')
  const coverage = {
    status: 'active',
    type: in1.cleared(15) ?? concept(in1.first(15), 'HL70086'),
    subscriberId,
    beneficiary: chart.subject,
    relationship:
      standardConcept('subscriber-relationship', mutualRelationship(in1.get(17))) ??
      concept(in1.first(17), 'HL70063') ??
      UNKNOWN,
    period: { start: in1.cleared(12) ?? period['start'], end: in1.cleared(13) ?? period['end'] },
    payor: [{ display: payer }],
    class: [
      coverageClass('group', in1.get(8), in1.first(9).whole(1)),
      coverageClass('plan', in1.get(2), in1.first(2).whole(2)),
    ],
  }
  chart.add('Coverage', [in1.get(3) || payer, in1.get(2), subscriberId], coverage)
}

function coverageClass(kind: string, value: string, name: string): Element | undefined {
  return value === '' ? undefined : { type: standardConcept('coverage-class', kind), value, name }
}
