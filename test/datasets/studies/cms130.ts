// CMS130, colorectal cancer screening, for 2019: as a study, and as a script that uses none of Stele.
// Synthea's visit codes are not in the published set, so any ambulatory visit counts.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const END = '2019-12-31'
const inSet = (event, codeSet, year) => ({
  event,
  codeSet,
  since: year && `${year}-01-01`,
  until: END,
})

export const CMS130 = {
  cohort: {
    ageOn: '2019-01-01',
    ageMin: 51,
    ageMax: 74,
    has: [
      {
        ...inSet('visit', undefined, 2019),
        codes: ['http://terminology.hl7.org/CodeSystem/v3-ActCode|AMB'],
      },
    ],
    lacks: [
      inSet('diagnosis', 'malignant-neoplasm-of-colon'),
      inSet('procedure', 'total-colectomy'),
      inSet('procedure', 'hospice-care-ambulatory', 2019),
      inSet('procedure', 'palliative-care-intervention', 2019),
      inSet('visit', 'palliative-care-encounter', 2019),
    ],
  },
  columns: [
    { name: 'sex', kind: 'sex' },
    {
      name: 'screened',
      kind: 'presence',
      any: [
        inSet('procedure', 'colonoscopy', 2010),
        inSet('procedure', 'flexible-sigmoidoscopy', 2015),
        inSet('result', 'ct-colonography', 2015),
        inSet('result', 'fit-dna', 2017),
        inSet('result', 'fecal-occult-blood-test-fobt', 2019),
      ],
    },
  ],
}

/** Gives a function from a bundle to `yes` or `no`, or to undefined outside the denominator. */
export function screeningScript(folder) {
  const sets = {}
  const membersOf = (name) =>
    (sets[name] ??= JSON.parse(readFileSync(join(folder, `${name}.json`))).expansion.contains)
  return (bundle) => {
    const byType = Object.groupBy(
      JSON.parse(bundle).entry.map(({ resource }) => resource),
      ({ resourceType }) => resourceType,
    )
    const within = (type, years) =>
      (byType[type] ?? []).filter((each) => {
        const { start } = each.period ?? each.performedPeriod ?? {}
        const year = Number.parseInt(
          start ?? each.performedDateTime ?? each.onsetDateTime ?? each.effectiveDateTime,
        )
        return year <= 2019 && year > 2019 - years
      })
    const has = (type, name, years = Infinity) =>
      within(type, years)
        .flatMap((each) => (each.code ?? each.type[0]).coding)
        .some(({ system, code }) =>
          membersOf(name).some((it) => it.system === system && it.code === code),
        )

    const [{ birthDate }] = byType.Patient
    if (birthDate > '1968-01-01' || birthDate <= '1944-01-01') return undefined
    if (!within('Encounter', 1).some((each) => each.class.code === 'AMB')) return undefined
    const isExcluded =
      has('Condition', 'malignant-neoplasm-of-colon') ||
      has('Procedure', 'total-colectomy') ||
      has('Procedure', 'hospice-care-ambulatory', 1) ||
      has('Procedure', 'palliative-care-intervention', 1) ||
      has('Encounter', 'palliative-care-encounter', 1)
    if (isExcluded) return undefined
    const isScreened =
      has('Procedure', 'colonoscopy', 10) ||
      has('Procedure', 'flexible-sigmoidoscopy', 5) ||
      has('Observation', 'ct-colonography', 5) ||
      has('Observation', 'fit-dna', 3) ||
      has('Observation', 'fecal-occult-blood-test-fobt', 1)
    return isScreened ? 'yes' : 'no'
  }
}
