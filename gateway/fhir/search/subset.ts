/** Leaves out of a resource what `_summary` and `_elements` do not ask for. */
import { asList, asObject } from '../../../interop/fhir/json.ts'
import type { Summarizer } from '../../../interop/validation/summary-elements.ts'
import type { FhirJson } from '../json.ts'
import { oneOf } from './query.ts'

const SUBSETTED = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
  code: 'SUBSETTED',
}

let summarizer: Promise<Summarizer> | undefined

/**
 * Returns a function that cuts a resource down and tags it as SUBSETTED. A name in `elements` also
 * selects its choices: `value` keeps `valueQuantity`.
 */
export async function subsetter(
  summary = 'false',
  elements?: readonly string[],
): Promise<(json: FhirJson) => FhirJson> {
  const mode = oneOf('_summary', summary, ['true', 'text', 'data', 'false'])
  if (mode === 'false' && elements === undefined) return (json) => json
  let cut = (json: FhirJson): FhirJson => json
  if (mode === 'data') cut = ({ text: _text, ...rest }) => rest
  else if (mode !== 'false') {
    const { loadSummarizer } = await import('../../../interop/validation/summary-elements.ts')
    summarizer ??= loadSummarizer()
    const summarize = await summarizer
    cut = (json) => summarize(json, mode)
  }
  // A key is a choice of a name if it goes on with anything but a lower-case letter.
  const isKept = (key: string): boolean =>
    elements === undefined ||
    ['resourceType', 'id', 'modifierExtension', 'implicitRules'].includes(key) ||
    elements.some((name) => key.startsWith(name) && !/^[a-z]/.test(key.slice(name.length)))
  return (json) => {
    const meta = asObject(json['meta'])
    return {
      ...Object.fromEntries(Object.entries(cut(json)).filter(([key]) => isKept(key))),
      meta: { ...meta, tag: [...asList(meta?.['tag']), SUBSETTED] },
    }
  }
}
