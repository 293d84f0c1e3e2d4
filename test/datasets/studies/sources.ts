// The example studies, and the bundles on which their rows are compared with SQL.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readStudy } from '../../../cli/commands/study/check.ts'
import { factsOf, isRead } from '../../../datasets/studies/facts.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { corpusPath } from '../../helpers/corpus.ts'

export const TODAY = '2026-06-01'

export const EXAMPLES = ['metformin', 'readmission', 'stroke'].map((name) =>
  readStudy(join(import.meta.dirname, `../../../examples/study/${name}.yaml`)),
)

/** None if the corpus is absent. */
export function syntheaBundles() {
  const folder = corpusPath('fhir/synthea')
  const names = folder ? readdirSync(folder).filter((name) => !name.includes('Information')) : []
  return names.map((name) => readFileSync(join(folder, name), 'utf8'))
}

/** With the codes and dates that an import would store. */
export function factsOfBundle(text) {
  const resources = readBundle(Buffer.from(text)).filter(({ resourceType }) => isRead(resourceType))
  const stored = resources.map(({ bytes, codes, date, reference }) => {
    return { json: JSON.parse(Buffer.from(bytes)), codes, date, fullUrl: reference }
  })
  return factsOf(stored, TODAY)
}
