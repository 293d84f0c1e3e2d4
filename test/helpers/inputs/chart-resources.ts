// Small FHIR resources, and a way to store them as a pack without a custodian.
import { randomBytes, randomUUID } from 'node:crypto'
import { getChartLog, storeEntries } from '../../../client/actions/index.ts'
import { RESOURCE_TYPE_SYSTEM } from '../../../client/consent-choices.ts'
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'

/** The spacing and the decimal would not survive parsing and printing. */
export function observation(code, date, { resourceType = 'Observation', ...rest } = {}) {
  const id = randomUUID()
  const codes = [{ system: 'http://loinc.org', code }]
  const text = `{ "resourceType": "${resourceType}", "id": "${id}",\n\t"valueQuantity": {"value": 13.50, "unit": "g/dL"} }`
  return {
    descriptor: { resourceType, codes, date, id, title: `Test ${code}` },
    bytes: utf8Bytes(text),
    confidentiality: 'N',
    ...rest,
  }
}

/** Returns the record ids. */
export async function storeResources(institution, member, { id, tags }, resources) {
  const entries = resources.map(({ descriptor, bytes, confidentiality }) => ({
    record: idInChart(id, new Uint8Array(randomBytes(16))),
    version: 1,
    descriptor: encodeDescriptor(descriptor),
    content: bytes,
    class: 'clinical',
    confidentiality,
    summary: false,
    internal: false,
    tags: [
      tags.add({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value: descriptor.resourceType }),
    ],
  }))
  const { head } = await getChartLog(institution, id)
  const input = {
    subject: id,
    custodian: member,
    revision: head.revision,
    kinds: ['type'],
    entries,
  }
  await storeEntries(institution, input, { keepPack: async () => {} })
  return entries.map(({ record }) => record)
}
