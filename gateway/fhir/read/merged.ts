/** Serves the Patients of merged accounts as one. Each stored Patient stays as it is. */
import { CHART_URLS } from '../../../client/charts/bundle.ts'
import { asList, asObject, valuesAt } from '../../../interop/fhir/json.ts'
import type { FhirJson } from '../json.ts'
import type { Chart } from './chart.ts'
import type { Served } from './served.ts'

/** Marks what serving has added, so that a Patient that is sent back is stored without it. */
const JOINED = { url: CHART_URLS.joined, valueBoolean: true }

const isJoined = (element: unknown): boolean =>
  asList(asObject(element)?.['extension']).some((each) => asObject(each)?.['url'] === JOINED.url)

const linkTo = (type: string, { hex }: Chart): object => ({
  extension: [JOINED],
  other: { reference: `Patient/${hex}` },
  type,
})

/**
 * Adds the `replaces` or `replaced-by` links to a Patient, and returns other resources unchanged.
 * Call it before `RequestReading.link`. `charts` are the patient's, the survivor first.
 */
export function withMergeLinks(served: Served, charts: readonly Chart[]): Served {
  if (served.type !== 'Patient' || charts.length === 1) return served
  const isSurvivor = served.id === charts[0]!.hex
  const added = isSurvivor
    ? charts.slice(1).map((chart) => linkTo('replaces', chart))
    : [linkTo('replaced-by', charts[0]!)]
  const link = [...added, ...asList(served.json['link'])]
  const json = isSurvivor ? { ...served.json, link } : { ...served.json, active: false, link }
  return { ...served, json }
}

function identifierName(identifier: unknown): string {
  const { system, value } = asObject(identifier) ?? {}
  return JSON.stringify([system, value])
}

const DEATH_ELEMENTS = ['deceasedDateTime', 'deceasedBoolean']

/**
 * Copies `deceased[x]` from a merged account if the survivor has none. The marking extension
 * repeats the value, so that `dropJoined` can tell whether a client has changed it.
 */
function joinedDeath(survivor: FhirJson, others: readonly Served[]): object {
  if (DEATH_ELEMENTS.some((name) => name in survivor)) return {}
  for (const name of DEATH_ELEMENTS) {
    const value = others.map(({ json }) => json[name]).find(Boolean)
    const extension = [{ url: JOINED.url, valueString: String(value) }]
    if (value) return { [name]: value, [`_${name}`]: { extension } }
  }
  return {}
}

/** Reads the Patient of `chart`. The survivor also gets the merged Patients' identifiers. */
export async function patientAt(
  chart: Chart,
  charts: readonly Chart[],
): Promise<Served | undefined> {
  const patient = await onePatient(chart, chart === charts[0] ? charts : [chart])
  return patient && withMergeLinks(patient, charts)
}

/** The first permitted Patient of `sources`, with the others' identifiers and the id of `chart`. */
export async function onePatient(
  chart: Chart,
  sources: readonly Chart[],
): Promise<Served | undefined> {
  const found = await Promise.all(sources.map((each) => each.ofTypes(['Patient'])))
  const [first, ...others] = found.flat()
  if (first === undefined || sources.length === 1) return first
  const identifier = [...asList(first.json['identifier'])]
  const names = new Set(identifier.map(identifierName))
  for (const each of others.flatMap(({ json }) => asList(json['identifier']).map(asObject))) {
    if (each === undefined || names.has(identifierName(each))) continue
    names.add(identifierName(each))
    identifier.push({ ...each, extension: [...asList(each['extension']), JOINED] })
  }
  const json = {
    ...first.json,
    ...joinedDeath(first.json, others),
    ...(identifier.length > 0 && { identifier }),
  }
  return { ...first, id: chart.hex, json }
}

/** Takes out of a Patient, in place, what serving has added. */
export function dropJoined(patient: FhirJson): void {
  const links = asList(patient['link']).filter(isJoined)
  // A `replaced-by` link came with `active: false`, so that goes too.
  if (links.some((each) => asObject(each)?.['type'] === 'replaced-by')) delete patient['active']
  for (const name of DEATH_ELEMENTS.filter((each) => isJoined(patient[`_${each}`]))) {
    const servedValues = valuesAt(patient, `_${name}.extension.valueString`)
    if (servedValues.includes(String(patient[name]))) delete patient[name]
    delete patient[`_${name}`]
  }
  for (const name of ['identifier', 'link']) {
    if (!asList(patient[name]).some(isJoined)) continue
    const storedElements = asList(patient[name]).filter((each) => !isJoined(each))
    if (storedElements.length > 0) patient[name] = storedElements
    else delete patient[name]
  }
}
