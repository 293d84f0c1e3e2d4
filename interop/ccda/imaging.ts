/** Gives the findings of a Diagnostic Imaging Report the name and date of their study. */
import { imagingExtension } from '../../clinical/imaging-document.ts'
import { textAt, textsAt } from '../../clinical/json.ts'
import { concept, nameOf } from './datatypes.ts'
import type { Reference } from './output.ts'
import { hasTemplate, type Scope } from './scope.ts'
import { TEMPLATE } from './templates.ts'
import { first, textOf, type Element } from './xml.ts'

/** A title that names no study, such as "Diagnostic Imaging Report". */
const GENERAL_TITLE = /^(?:diagnostic|imaging|radiology|report|study|final|\s)*$/i
const NAME_LENGTH_MAX = 200

/** Marks each imaging Observation of the document that no other record lists. */
export function nameFindings(scope: Scope, document: Element, original: Reference): void {
  if (!hasTemplate(document, TEMPLATE.imagingReport)) return
  const { output } = scope
  const event = first(document, 'documentationOf/serviceEvent')
  const title = textOf(first(document, 'title')) ?? ''
  const code = concept(scope, first(event, 'code')) ?? concept(scope, first(document, 'code'))
  const name = (GENERAL_TITLE.test(title) && code && nameOf(code)) || title
  if (name === '') return
  const stored = output.get(original.reference)
  const study = {
    id: textAt(stored, 'id'),
    name: name.slice(0, NAME_LENGTH_MAX),
    date: textAt(stored, 'context.period.start', 'context.period.end'),
  }
  const references = textsAt(stored, 'context.related.reference')
  const entries = references.map((each) => output.get(each))
  const members = new Set(
    ['hasMember.reference', 'result.reference'].flatMap((path) => textsAt(entries, path)),
  )
  for (const [position, reference] of references.entries()) {
    const entry = entries[position]!
    if (textAt(entry, 'category.coding.code') !== 'imaging' || members.has(reference)) continue
    output.replace(reference, { ...entry, extension: [imagingExtension({ ...study, position })] })
  }
}
