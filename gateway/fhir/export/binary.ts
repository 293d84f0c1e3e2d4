/** Bulk Data wants a patient's Binary as a DocumentReference. */
import { toHex } from '../../../primitives/bytes.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'

/** Any other type stays as it is. The id is the record's, since an alias may also be a document's. */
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
  await reading.link([document])
  return document
}
