// An invalid resource is reported, stays closed if it is not understood, and stops no other.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { groupLines, WarningList } from '../../interop/fhir/import/warnings.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import {
  about,
  bundle,
  emil,
  HIV,
  levelsOf,
  ndjson,
  nora,
  planWith,
  to,
} from '../helpers/inputs/fhir-files.ts'

const validator = await loadValidator()
const planOf = (...contents) => planWith({ validator }, ...contents)
const pulse = (id, more = {}) =>
  about('Observation', id, { status: 'final', code: { text: 'Pulse' }, ...more })
const kindsOf = (plan) =>
  Object.fromEntries(plan.warningGroups.map(({ kind, count }) => [kind, count]))
const textOf = ({ bytes }) => Buffer.from(bytes).toString()
const documentOf = (...items) => bundle([nora(), ...items], { type: 'document' })

t.test('an id of up to 255 characters is no fault', async (t) => {
  t.same(kindsOf(await planOf(documentOf(pulse('e'.repeat(255))))), {})
  t.same(kindsOf(await planOf(documentOf(pulse('e'.repeat(256))))), { invalid: 1 })
})

t.test('invalid resources keep their bytes and level, and are counted by rule', async (t) => {
  const local = Array.from({ length: 50 }, (_, n) => pulse(`${n}`, { issued: '2024-03-01T09:30' }))
  const all = [nora(), ...local, pulse('odd', { status: 'done' })]
  const plan = await planOf(ndjson(...all))
  t.same(
    plan.allResources().map(textOf),
    all.map((each) => JSON.stringify(each)),
  )
  t.same([...new Set(Object.values(levelsOf(plan)))], ['N'])
  t.same([kindsOf(plan), plan.warnings], [{ invalid: 51 }, []])
  t.match(plan.warningGroups.flatMap(groupLines), [
    /^1.json:2: Observation\/0 .*issued.*49 more like it/,
    /Observation\/odd .*status/,
  ])
})

t.test('what the labeller may have missed is closed', async (t) => {
  for (const [level, more] of [
    ['R', { meta: 'V' }],
    ['R', { meta: { securty: [{ code: 'V' }] } }],
    ['R', { meta: { security: [{ value: 'V' }] } }],
    ['V', { meta: [{ security: [{ code: 'V' }] }] }],
    ['R', { code: { coding: ['86406008'] } }],
    ['R', { focus: ['Condition/7'] }],
    ['R', { resourceType: 'Obsevation' }],
    ['N', { meta: { security: [], lastUpdated: 'today' } }],
  ]) {
    const plan = await planOf(documentOf(pulse('bad', more), pulse('good')))
    t.same(levelsOf(plan), { nora: 'N', bad: level, good: 'N' }, JSON.stringify(more))
    t.equal(textOf(plan.allResources()[1]), JSON.stringify(pulse('bad', more)))
  }
  t.same(levelsOf(await planOf(bundle([nora({ meta: 'V' }), pulse('a')]))), { nora: 'R', a: 'R' })
})

t.test('what cannot be stored under its type is kept as an original', async (t) => {
  for (const bad of [
    pulse('bad', { resourceType: undefined }),
    pulse('bad', { triggeredBy: [{ type: 'reflex' }] }),
    pulse('good', { valueString: 'another result' }),
  ]) {
    const plan = await planOf(documentOf(pulse('good'), { resource: bad }, { fullUrl: 'urn:x' }))
    t.same([kindsOf(plan), plan.count], [{ original: 1, 'left-out': 1 }, 3])
    const [, good, kept] = plan.allResources()
    const original = JSON.parse(textOf(kept))
    t.same([textOf(good), good.confidentiality], [JSON.stringify(pulse('good')), 'N'])
    t.same([kept.confidentiality, validator.validate(original)], ['R', []])
    t.equal(atob(original.content[0].attachment.data), JSON.stringify(bad))
  }
})

t.test('an original, and a resource that is left out, still close what cites them', async (t) => {
  for (const more of [{ resourceType: 'condition' }, { subject: { ref: 'emil' } }]) {
    const citer = pulse('citer', { focus: [to('Condition/dx')] })
    const plan = await planOf(
      ndjson(nora(), about('Condition', 'dx', { code: HIV, ...more }), citer),
    )
    const { nora: _, ...levels } = levelsOf(plan)
    t.same(Object.values(levels), more.subject ? ['V'] : ['V', 'V'])
  }
})

t.test('an invalid resource never reaches another patient', async (t) => {
  for (const more of [
    { subject: { ref: 'Patient/emil' } },
    { subject: { reference: 7 } },
    { subject: undefined, patientId: 'emil' },
    { subject: undefined, subjct: 'Patient/emil' },
  ]) {
    const plan = await planOf(documentOf(pulse('his', more), pulse('hers')))
    t.same(
      [plan.allResources().map(({ id }) => id), kindsOf(plan)],
      [['nora', 'hers'], { 'left-out': 1 }],
    )
  }
  const his = pulse('his', { resourceType: 'OBSERVATION', subject: to('Patient/emil') })
  const plan = await planOf(ndjson(nora(), emil(), his, { note: 'of nobody' }))
  t.same([plan.patients.map((each) => plan.countOf(each)), plan.count], [[1, 2], 3])
  await t.rejects(planOf(documentOf(his)), { code: 'FHIR_SEVERAL_PATIENTS' })
  for (const resourceType of ['PATIENT', undefined])
    await t.rejects(planOf(documentOf(emil({ resourceType }))), { code: 'FHIR_BAD_ENTRY' })
})

t.test('groups are bounded, and count every warning', async (t) => {
  const list = new WarningList()
  for (let n = 0; n < 300; n++) list.add({ kind: 'invalid', message: `${n % 100}` })
  const lines = list.groups().flatMap(groupLines)
  t.match([lines.length, lines[0], lines[20]], [21, '0 (and 2 more like it)', /^240 more/])
})

const ips = corpusPath('ips')
t.test('public patient summaries lose nothing', { skip: !ips && CORPUS_ABSENT }, async (t) => {
  for (const name of readdirSync(ips).filter((each) => each.endsWith('.json'))) {
    const bytes = readFileSync(join(ips, name))
    const plan = await planOf(bytes)
    const { entry } = JSON.parse(new TextDecoder().decode(bytes))
    t.equal(
      JSON.stringify(plan.allResources().map((each) => JSON.parse(textOf(each)))),
      JSON.stringify(entry.map(({ resource }) => resource)),
      name,
    )
    t.same(kindsOf(plan), name.includes('Epic') ? { invalid: 1 } : {})
  }
})
