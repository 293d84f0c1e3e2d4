/** A subject's format 1 records, in the short form that an importer needs. */
import { marks } from '../../../contracts/charts/tables.ts'
import { listRecords, readRecord, readVersion } from '../../../contracts/index.ts'
import type { Reader } from '../../../contracts/index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { ChartOriginals } from '../../../rpc/shapes/chart.ts'

const VERSIONS_PER_PAGE = 1000

export function listOriginals(
  reader: Reader,
  subject: Uint8Array,
  from: number,
): ChartOriginals['items'] {
  const items: ChartOriginals['items'] = []
  let count = 0
  for (const { record, current } of listRecords(reader, subject, from, VERSIONS_PER_PAGE)) {
    const versions = Array.from({ length: readRecord(reader, record)!.latest }, (_, i) => {
      const { registrar, provenance, sections } = readVersion(reader, record, i + 1)!
      return {
        registrar: toHex(registrar),
        source: toHex(provenance.source),
        confidentiality: sections[0]!.confidentiality,
        commitments: sections.map(({ commitment }) => toHex(commitment)),
      }
    })
    const state = reader.get(marks, record)?.state ?? 'live'
    items.push({ record: toHex(record), state, current, versions })
    count += versions.length
    if (count >= VERSIONS_PER_PAGE) break
  }
  return items
}
