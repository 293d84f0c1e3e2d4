// Small FHIR inputs, and their import plan without a disk.
import { readResources } from '../../../interop/fhir/import/input.ts'
import type { InputFile } from '../../../interop/fhir/import/input.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import type { ImportPlan, PlanOptions } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import type { RawResource } from '../../../interop/fhir/import/source.ts'
import type { ImportWarning } from '../../../interop/fhir/import/warnings.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'

export type Content = string | Uint8Array | object

export const MRN = 'https://birchfield.example/mrn'
export const to = (reference: string) => ({ reference })
export const label = (code: string) => ({ meta: { security: [{ code }] } })
export const HIV = { coding: [{ system: 'http://snomed.info/sct', code: '86406008' }] }

export const nora = (more: object = {}) => ({
  resourceType: 'Patient',
  id: 'nora',
  identifier: [{ system: MRN, value: 'B-100' }],
  name: [{ given: ['Nora'], family: 'Aldous' }],
  birthDate: '1979-04-02',
  ...more,
})
export const emil = (more: object = {}) => ({
  resourceType: 'Patient',
  id: 'emil',
  identifier: [{ system: MRN, value: 'B-200' }],
  name: [{ given: ['Emil'], family: 'Torvik' }],
  birthDate: '1955-11-23',
  ...more,
})
/** A resource about Nora, unless `more` says otherwise. */
export const about = (resourceType: string, id: string | undefined, more: object = {}) => ({
  resourceType,
  id,
  subject: to('Patient/nora'),
  ...more,
})

/** Takes resources, or whole entries. */
export const bundle = (items: readonly object[], more: object = {}) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: items.map((item) => ('resourceType' in item ? { resource: item } : item)),
  ...more,
})
export const ndjson = (...resources: object[]) =>
  resources.map((resource) => `${JSON.stringify(resource)}\n`).join('')

export function fileOf(content: Content, name = 'a.json', chunkLength = Infinity): InputFile {
  const text = typeof content === 'string' ? content : JSON.stringify(content)
  const bytes = content instanceof Uint8Array ? content : Buffer.from(text)
  async function* open() {
    for (let at = 0; at < bytes.length; at += chunkLength) {
      yield bytes.subarray(at, at + chunkLength)
    }
  }
  return { name, inFolder: false, open }
}

export async function readAll(...files: InputFile[]) {
  const resources: RawResource[] = []
  const warnings: ImportWarning[] = []
  for await (const each of readResources(files, { warn: (one) => warnings.push(one) })) {
    resources.push(each)
  }
  return { resources, warnings }
}

export function planWith(options: Partial<PlanOptions>, ...contents: Content[]) {
  const files = contents.map((content, at) => fileOf(content, `${at + 1}.json`))
  return planImport(files, { labeller: createLabeller(), spool: memorySpool(), ...options })
}

export const planOf = (...contents: Content[]) => planWith({}, ...contents)

/** The level of each resource by its id. */
export const levelsOf = (plan: ImportPlan) =>
  Object.fromEntries([...plan.summaries()].map(({ id, confidentiality }) => [id, confidentiality]))
