/** Writes exported audit entries as a FHIR Bundle, as NDJSON or as CSV, piece by piece. */
import type { ExportedEntry } from './exported-entry.ts'
import { auditEventOf, type AuditEvent } from './audit-event.ts'
import { DISCLOSURE_COLUMNS, disclosureOf } from './disclosures.ts'
import { spreadsheetLine } from './spreadsheet.ts'

export const AUDIT_FORMATS = ['fhir', 'ndjson', 'csv'] as const
export type AuditFormat = (typeof AUDIT_FORMATS)[number]

type Entry = ExportedEntry | AuditEvent
type Entries = AsyncIterable<Entry> | Iterable<Entry>

const isEvent = (entry: Entry): entry is AuditEvent => 'resourceType' in entry
const eventOf = (entry: Entry): AuditEvent => (isEvent(entry) ? entry : auditEventOf(entry))

/** The pieces of one file. Nothing is yielded before the first entry, or the end, has been read. */
export function formatAudit(entries: Entries, format: AuditFormat): AsyncGenerator<string> {
  return { fhir: bundle, ndjson, csv }[format](entries)
}

async function* bundle(entries: Entries): AsyncGenerator<string> {
  const head = '{"resourceType":"Bundle","type":"collection"'
  let isEmpty = true
  for await (const entry of entries) {
    const resource = eventOf(entry)
    // A UUID of version 8 (RFC 9562), the same in every export.
    const fullUrl = resource.id.replace(
      /^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*$/,
      'urn:uuid:$1-$2-8$3-8$4-$5',
    )
    yield `${isEmpty ? `${head},"entry":[` : ','}\n${JSON.stringify({ fullUrl, resource })}`
    isEmpty = false
  }
  // FHIR allows no empty list.
  yield isEmpty ? `${head}}\n` : '\n]}\n'
}

async function* ndjson(entries: Entries): AsyncGenerator<string> {
  for await (const entry of entries) yield `${JSON.stringify(eventOf(entry))}\n`
}

async function* csv(entries: Entries): AsyncGenerator<string> {
  let heading = spreadsheetLine(DISCLOSURE_COLUMNS)
  for await (const entry of entries) {
    const row = isEvent(entry) ? undefined : disclosureOf(entry)
    if (row === undefined) continue
    const cells = DISCLOSURE_COLUMNS.map((column) => row[column])
    yield heading + spreadsheetLine(cells)
    heading = ''
  }
  if (heading !== '') yield heading
}
