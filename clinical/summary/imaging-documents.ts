/** Gathers the findings of each C-CDA imaging report under a report, which the chart does not store. */
import { imagingDocumentOf } from '../imaging-document.ts'
import { textAt } from '../json.ts'
import type { Entry } from '../links.ts'

/** Builds a DiagnosticReport for each document. It shares the record of its first finding. */
export function imagingReportsOf(entries: readonly Entry[]): Entry[] {
  const findings = entries.flatMap((entry) => {
    const document = imagingDocumentOf(entry.json)
    const isVoid = /^(?:cancelled|entered-in-error)$/.test(textAt(entry.json, 'status'))
    return document && !isVoid ? [{ ...document, entry }] : []
  })
  const byDocument = Map.groupBy(
    findings.sort((a, b) => a.position - b.position),
    ({ id, entry }) => `${entry.account ?? entry.source} ${id}`,
  )
  return [...byDocument.values()].map((all) => {
    const { entry, name, date } = all[0]!
    const json = {
      resourceType: 'DiagnosticReport',
      status: entry.json!['status'],
      category: [
        { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v2-0074', code: 'RAD' }] },
      ],
      code: { text: name },
      ...(date && { effectiveDateTime: date }),
      result: all.map((each) => ({
        reference: each.entry.fullUrl || `Observation/${textAt(each.entry.json, 'id')}`,
      })),
    }
    return { ...entry, json, fullUrl: `${entry.record}#report` }
  })
}
