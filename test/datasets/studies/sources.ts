// The example studies, and the bundles on which their rows are compared with SQL.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readStudy } from '../../../add-ons/studies/cli/check.ts'
import { factsOf, isRead } from '../../../add-ons/studies/datasets/facts.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import { isClosed } from '../../../interop/fhir/import/tally.ts'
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
export const factsOfBundle = (text) => factsOfResources(readBundle(Buffer.from(text)))

/** Only from the resources that the importer leaves open. */
export async function openFactsOf(text, labeller) {
  const open = async function* () {
    yield Buffer.from(text)
  }
  const plan = await planImport([{ name: 'bundle', open }], { labeller, spool: memorySpool() })
  return factsOfResources(plan.allResources().filter((each) => !isClosed(each)))
}

function factsOfResources(all) {
  const resources = all.filter(({ resourceType }) => isRead(resourceType))
  const stored = resources.map(({ bytes, codes, date, reference }) => {
    return { json: JSON.parse(Buffer.from(bytes)), codes, date, fullUrl: reference }
  })
  return factsOf(stored, TODAY)
}
