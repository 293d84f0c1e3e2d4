/** What the parts of the device screen share. */
import type { Client } from 'stele'
import type { Measure, PortalAddress, Threshold } from 'stele/portal'
import { measures, text } from '../../../portal/text/add-ons/devices.ts'
import { formatNumber } from '../../../portal/ui/format.ts'

/** One account of the patient, and its hospital. */
export interface HospitalAccount {
  readonly client: Client
  readonly at: PortalAddress
}

export const valueText = (measure: Measure, value: number): string =>
  `${formatNumber(value)} ${measures[measure][1]}`

export const limitText = (measure: Measure, { above, below }: Threshold): string =>
  text.rules.limit(above !== undefined, valueText(measure, above ?? below!))
