/** Reads ORC-29, which tells a ward's order from a prescription to take home. */
import type { Chart } from './chart.ts'
import { table, type Element } from './json.ts'
import type { Segment } from './message.ts'

const ORDER_TYPE = 29
/** HL7 table 0482, with the words that senders use for it. */
const categoryOf = table({
  inpatient: 'I IP INPATIENT INPATIENT-ORDER',
  outpatient: 'O OP OUTPATIENT OUTPATIENT-ORDER',
  discharge: 'DISCHARGE DISCHARGE-ORDER',
})

/** Maps the order's type to the category of a prescription or a dispense, or to the mark that `""` has cleared it. */
export function mapOrderType(
  chart: Chart,
  orc: Segment | undefined,
  type: 'medicationrequest' | 'medicationdispense',
): Element | symbol | undefined {
  if (orc === undefined) return undefined
  const code = chart.lookUp(orc, ORDER_TYPE, categoryOf)
  if (code === undefined) return orc.cleared(ORDER_TYPE)
  return { coding: [{ system: `http://terminology.hl7.org/CodeSystem/${type}-category`, code }] }
}
