/** Wraps a patient's Binary in a DocumentReference, as Bulk Data requires of an export. */
import { toHex } from '../../../primitives/bytes.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'

/**
 * Returns a Binary as a DocumentReference, and any other resource unchanged. The document gets the
 * record's id, because the Binary's alias may also be that of a real document. A `Served` is an
 * opened record: its FHIR `json`, and its `id` and patient (`subject`) on the ledger.
 */
export async function binaryAsDocument(reading: RequestReading, served: Served): Promise<Served> {
  if (served.type !== 'Binary') return served
  const { id, meta, contentType, data } = served.json
  const json = {
    resourceType: 'DocumentReference',
    id: served.id,
    meta: { ...(meta as object), profile: undefined },
    status: 'current',
    subject: { reference: `Patient/${toHex(served.subject)}` },
    content: [{ attachment: { contentType, data, url: `Binary/${id as string}` } }],
  }
  const document = { ...served, type: json.resourceType, json }
  // Linking rewrites the new JSON in place, to the ids and references that the caller knows.
  await reading.link([document])
  return document
}
