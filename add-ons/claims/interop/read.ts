/** Recognizes a claim or remittance file, and reads it. See docs/add-ons/claims.md#claim-formats. */
import { isUtf8 } from 'node:buffer'
import { encodingOf } from '../../../interop/fhir/import/text.ts'
import { describe, invalid, refusal, type Warn } from './errors.ts'
import { resourcesOf } from './fhir.ts'
import type { Claim, ClaimFile, Remittance } from './model.ts'
import { read835 } from './read-835.ts'
import { read837, type ServiceSegment } from './read-837.ts'
import { readFhirClaim } from './read-fhir-claim.ts'
import { readFhirResponse } from './read-fhir-response.ts'
import { readSets, type Segment } from './x12.ts'

export const CLAIM_FILE_BYTES_MAX: number = 16 * 1024 * 1024

const FILE = { field: 'the file' }
const SUPPORTED =
  'only X12 837P and 837I (version 5010) and 835, and FHIR Claim and ClaimResponse in JSON, are read'

/** Throws a `SteleError` with one of the codes in errors.ts. */
export function readClaimFile(bytes: Uint8Array): ClaimFile {
  if (bytes.length > CLAIM_FILE_BYTES_MAX)
    throw refusal('CLAIM_FILE_TOO_LARGE', FILE, 'is larger than 16 MiB')
  const text = textOf(bytes)
  if (text === '') throw invalid(FILE, 'is empty')
  const claims: Claim[] = []
  const remittances: Remittance[] = []
  const faults = new Map<string, { first: string; more: number }>()
  const warn: Warn = (place, rule) => {
    const known = faults.get(rule)
    if (known === undefined) faults.set(rule, { first: `${describe(place)} ${rule}`, more: 0 })
    else known.more += 1
  }

  const format = text.startsWith('ISA') ? 'x12' : 'fhir'
  if (format === 'x12') {
    readSets(text, (header, version) => {
      if (header.text(1) === '835') return (set) => void remittances.push(read835(set, warn))
      const service = serviceSegmentOf(header, version)
      return (set) => read837(set, service, warn).forEach((claim) => claims.push(claim))
    })
  } else if (/^[{[]/.test(text)) {
    for (const { resource, resolve } of resourcesOf(text)) {
      const type = resource.text('resourceType')
      if (type === 'Claim') claims.push(readFhirClaim(resource, resolve, warn))
      if (type === 'ClaimResponse') remittances.push(readFhirResponse(resource, resolve, warn))
    }
  } else if (/^(?:GS|ST)[^\w\s]/.test(text)) {
    throw refusal('CLAIM_FILE_ENVELOPE', FILE, 'lacks the ISA segment that X12 starts with')
  } else {
    const kind = text.startsWith('<') ? 'XML, which is not supported' : 'neither X12 nor JSON'
    throw refusal('CLAIM_FILE_UNSUPPORTED', FILE, `is ${kind}; ${SUPPORTED}`)
  }
  if (claims.length + remittances.length === 0)
    throw invalid(FILE, `holds no claim and no remittance; ${SUPPORTED}`)
  const warnings = [...faults.values()].map(({ first, more }) =>
    more === 0 ? first : `${first} (and ${more} more)`,
  )
  return { format, claims, remittances, warnings }
}

/** X12 names no encoding, and billing systems often write Windows-1252. */
function textOf(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes)
  const isWestern = encoding === 'utf-8' && !isUtf8(bytes)
  const text = new TextDecoder(isWestern ? 'windows-1252' : encoding).decode(bytes)
  return text.replace(/^ï»¿/, '').trim()
}

function serviceSegmentOf(header: Segment, version: string): ServiceSegment {
  const id = header.text(1)
  if (id === '837' && /X222/i.test(version)) return 'SV1'
  if (id === '837' && /X223/i.test(version)) return 'SV2'
  const kind = /X224|X097/i.test(version) ? 'an 837D' : 'an 837 of another version'
  const name =
    id === '837' ? kind : `transaction set ${/^\d{3}$/.test(id) ? id : 'of no known kind'}`
  throw refusal(
    'CLAIM_FILE_UNSUPPORTED',
    header.place(),
    `starts ${name}, which is not supported; ${SUPPORTED}`,
  )
}
