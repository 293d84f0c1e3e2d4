// CMS's measures run with their published value sets on the ordinary consent.
import { join } from 'node:path'
import t from 'tap'
import { readStudy } from '../../../add-ons/studies/cli/check.ts'
import { demandLevelFits, textWithout } from '../../../add-ons/studies/datasets/level.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { CMS130, screeningScript } from './cms130.ts'
import { openFactsOf, syntheaBundles, TODAY } from './sources.ts'

const folder = corpusPath('measures')
const options = { skip: !folder && CORPUS_ABSENT, timeout: 300_000 }
const labeller = createLabeller()

function atLevelN(t, measure) {
  const names = JSON.stringify(measure).match(/(?<="codeSet":")[^"]+/g)
  const codeSets = names.map((name) => ({ name, file: join(folder, `${name}.json`) }))
  const file = { name: 'cms', title: 'CMS', description: 'CMS', sites: [1], codeSets, ...measure }
  const study = readStudy(join(t.testdir({ 'study.json': JSON.stringify(file) }), 'study.json'))
  const unread = demandLevelFits(study, labeller)
  return { unread, study: parseStudy(textWithout(study, unread)) }
}

t.test('CMS130 for 2019 gives the patients of an independent script', options, async (t) => {
  const evaluate = await loadEngine(atLevelN(t, CMS130).study)
  const bundles = syntheaBundles()
  // Few of them are of the age and have a visit in that year, so each also comes moved in time.
  // None is screened or excluded, so a review of medicines becomes a colonoscopy, and a sore throat a cancer.
  const moved = bundles.map((text) =>
    text
      .replaceAll(/(?<=")20\d\d(?=-\d\d-\d\dT)/g, (year) => Number(year) + 4)
      .replace(/(?<="birthDate": ?")\d{4}/, '1960')
      .replaceAll(/"(?:428191000124101|430193006)"/g, '"73761001"')
      .replaceAll('"195662009"', '"363406005"'),
  )
  const all = [...bundles, ...moved]
  const found = []
  for (const text of all)
    found.push(evaluate(await openFactsOf(text, labeller), { until: TODAY }).row?.[1])
  t.strictSame(found, all.map(screeningScript(folder)))
  t.strictSame(new Set(found), new Set(['yes', 'no', undefined]))
})

t.test('CMS122 runs without its codes of pregnancy', options, async (t) => {
  const has = [
    { event: 'diagnosis', codeSet: 'diabetes' },
    { event: 'visit', codeSet: 'office-visit' },
    { event: 'result', codeSet: 'hba1c-laboratory-test' },
  ]
  const { unread } = atLevelN(t, { cohort: { has }, columns: [{ name: 'sex', kind: 'sex' }] })
  t.match(unread.join(), 'O24.011')
  t.notMatch(unread.join(), /E11\.9|44054006/)
})
