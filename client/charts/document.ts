/** Wraps a stored file that is not FHIR in a DocumentReference, so that it can stand in a Bundle. */
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { Descriptor } from '../packs/descriptor.ts'

/** A multiple of 3, so that the base64 of the pieces can be joined. */
const PIECE_BYTES = 3 * 4096

/** The magic bytes by which a file's media type is recognised. */
const SIGNATURES = [
  { type: 'application/pdf', at: 0, mark: '%PDF-' },
  { type: 'image/png', at: 0, mark: '\x89PNG' },
  { type: 'image/jpeg', at: 0, mark: '\xff\xd8\xff' },
  { type: 'application/dicom', at: 128, mark: 'DICM' },
] as const

const latin1 = (bytes: Uint8Array): string => String.fromCharCode(...bytes)

/** The JSON of the DocumentReference, in parts: a large file would not fit in one string. */
export function documentOf({ codes, title }: Descriptor, bytes: Uint8Array): Uint8Array[] {
  const signature = SIGNATURES.find(
    ({ at, mark }) => latin1(bytes.subarray(at, at + mark.length)) === mark,
  )
  const contentType = signature?.type ?? 'application/octet-stream'
  const json = JSON.stringify({
    resourceType: 'DocumentReference',
    status: 'current',
    ...(codes.length > 0 && { type: { coding: codes } }),
    ...(title && { description: title }),
    content: [{ attachment: { contentType, size: bytes.length } }],
  })
  if (bytes.length === 0) return [utf8Bytes(json)]
  const end = '}}]}'
  const parts = [utf8Bytes(`${json.slice(0, -end.length)},"data":"`)]
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    parts.push(utf8Bytes(btoa(latin1(bytes.subarray(at, at + PIECE_BYTES)))))
  return [...parts, utf8Bytes(`"${end}`)]
}
