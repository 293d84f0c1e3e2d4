/** Compares a chart, as another hospital reads it, with the messages that were sent. */
import { fromHex } from '../../primitives/bytes.ts'
import type { Resource } from '../hospital/fhir-data.ts'
import { FhirServer } from '../hospital/fhir-server.ts'
import { claimAndConsent } from '../hospital/gateway-network.ts'
import type { FeedNetwork } from './network.ts'

const READER = 2

/** Gives an HL7 v2 time in UTC as milliseconds. */
const hl7TimeMs = (text: string): number =>
  Date.parse(text.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)\+0000$/, '$1-$2-$3T$4:$5:$6Z'))

/** Lists the stays, results, drug orders and doses that a message reports. It uses no converter. */
export function factsOfMessage(message: string): string[] {
  const segments = message.split('\r').map((line) => line.split('|'))
  const field = (name: string, at: number): string => segments.find(([id]) => id === name)![at]!
  const codeOf = (text: string): string => text.split('^')[0]!
  switch (field('MSH', 8)) {
    case 'ADT^A01':
      return [`stay ${hl7TimeMs(field('PV1', 44))}`]
    case 'RDE^O11':
      return [`order ${codeOf(field('RXE', 2))} ${hl7TimeMs(field('ORC', 9))}`]
    case 'RAS^O17':
      return [`dose ${codeOf(field('RXA', 5))} ${hl7TimeMs(field('RXA', 3))}`]
    default:
      return segments
        .filter(([id]) => id === 'OBX')
        .map((obx) => `result ${codeOf(obx[3]!)} ${hl7TimeMs(field('OBR', 7))} ${Number(obx[5])}`)
  }
}

/** Puts a stored resource into the words of `factsOfMessage`. */
export function factsOfResource(resource: Resource): string[] {
  const { code, valueQuantity, effectiveDateTime } = resource
  const drug = (resource['medicationCodeableConcept'] as Resource['code'])?.coding[0]!.code
  const startOf = (period: unknown): string => (period as { start: string }).start
  switch (resource.resourceType) {
    case 'Encounter':
      return [`stay ${Date.parse(startOf(resource['period']))}`]
    case 'MedicationRequest':
      return [`order ${drug} ${Date.parse(resource['authoredOn'] as string)}`]
    case 'MedicationAdministration':
      return [
        `dose ${drug} ${Date.parse(effectiveDateTime ?? startOf(resource['effectivePeriod']))}`,
      ]
    case 'Observation':
      return [
        `result ${code!.coding[0]!.code} ${Date.parse(effectiveDateTime!)} ${valueQuantity!.value}`,
      ]
    default:
      return []
  }
}

/** Throws unless the chart has each fact exactly once, and no other. Returns the number of facts. */
export function compareFacts(resources: readonly Resource[], messages: readonly string[]): number {
  const found = resources.flatMap(factsOfResource).sort()
  const sent = messages.flatMap(factsOfMessage).sort()
  for (let at = 0; at < Math.max(found.length, sent.length); at++) {
    if (found[at] === sent[at]) continue
    throw new Error(
      `a chart has "${found[at] ?? 'nothing'}" in place of "${sent[at] ?? 'nothing'}"`,
    )
  }
  return sent.length
}

/** Lets the patient with this record number consent, and reads her whole chart at member 2. */
export async function readChartElsewhere(net: FeedNetwork, number: string): Promise<Resource[]> {
  const serverOf = (member: number): FhirServer => {
    const { fhir, token } = net.gateways[member - 1]!
    return new FhirServer({ base: fhir, token })
  }
  const { resources: found } = await serverOf(1).bundle(`Patient?identifier=${number}`)
  if (found.length !== 1) throw new Error(`a record number finds ${found.length} patients`)
  const id = found[0]!.id!
  await claimAndConsent(net.hospital, fromHex(id), [READER])
  return (await serverOf(READER).bundle(`Patient/${id}/$everything`)).resources
}
