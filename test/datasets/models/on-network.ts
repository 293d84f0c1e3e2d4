// Fits models at three hospitals, on the network of test/gateway/studies.long.test.ts.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import {
  addVolunteers,
  volunteerClient,
  volunteersOf,
} from '../../../add-ons/studies/cli/volunteers.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { listConsents, revokeConsent } from '../../../client/actions/consent.ts'
import * as api from '../../../main/sdk/portal.ts'
import { requestedStudies } from '../../../add-ons/studies/gateway/stores.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { bundleOf, isRounded, isRoundedFit, PATIENTS, PER_SITE, studyOf } from './patients.ts'
import EXPECTED from './statsmodels.json' with { type: 'json' }

const LONG = { timeout: 600_000 }
const ROOT = join(import.meta.dirname, '../../..')
/** fit.medium.test.ts has every kind. These two differ most in their columns and rounds. */
const KINDS = ['linear', 'cox']
/** Each site also gets one patient without a measurement. */
export const MODEL_PATIENTS = PER_SITE + 1

/** Each site has `before` volunteers already. Returns the new ones of the first site. */
async function addPatients({ directory }, before) {
  const sites = Map.groupBy(volunteersOf(before + MODEL_PATIENTS), ({ member }) => member)
  for (const [member, volunteers] of sites) {
    const own = [...PATIENTS.filter(({ site }) => site === member), { age: 50 }]
    for (const [at, { id }] of volunteers.slice(before).entries())
      writeFileSync(join(directory, 'volunteers', `${id}.fhir.json`), bundleOf(id, own[at]))
  }
  await addVolunteers(directory, before + MODEL_PATIENTS)
  return sites.get(1).slice(before)
}

export async function modelSteps(
  t,
  { net, scene, before, at, request, decide, statusWhen, ended, run, step, storesOf },
) {
  let added
  const clientOf = (index) => volunteerClient(net.institution(1), added.at(index))
  const study = (...args) => scene.stele.run('study', ...args, '--as', 'lindqvist')

  await t.test('two models at once equal the pooled fits of statsmodels', LONG, async (t) => {
    added = await addPatients(net.network, before)
    // They have the same patients and run at once, so they must take turns at each site.
    const results = await Promise.all(KINDS.map((kind) => run(studyOf(kind))))
    for (const [index, kind] of KINDS.entries()) {
      const { state, message, models } = results[index]
      t.equal(state, 'done', message)
      t.hasStrict(models[0], { patients: PATIENTS.length, hasIncomplete: false })
      t.ok(isRoundedFit(models[0], EXPECTED[kind]), kind)
    }
    const { files } = JSON.parse(await study('fetch', 'cox', '--json'))
    const rows = parse(readFileSync(scene.stele.at(files[0])), { columns: true, cast: true })
    t.strictSame(
      rows.map(({ ratio }) => ratio),
      results[1].models[0].terms.map(({ ratio }) => ratio.estimate),
    )
    t.hasStrict(rows[1], {
      term: 'sex=male',
      level_patients: PATIENTS.filter(({ male }) => male).length,
      events: PATIENTS.filter(({ event }) => event).length,
    })
  })

  await t.test('one approval at each site gives a whole analysis', LONG, async (t) => {
    const file = readFileSync(join(ROOT, 'examples/study/infarction.yaml'), 'utf8')
    const guide = readFileSync(join(ROOT, 'docs/researchers/models.md'), 'utf8')
    t.ok(guide.includes(file.slice(file.indexOf('model:'))))
    const { message, models } = await run(parseStudy(file))
    t.match(message, /Model 1 is ready.*analysis from-80 was refused/)
    const [{ table, flow, sensitivity }] = models
    const [age, [estimate, error, low, high], hba1c] = EXPECTED.cox
    t.ok(isRoundedFit(models[0], [age, [-estimate, error, -high, -low], hba1c]), 'against men')
    const meanAge = PATIENTS.reduce((sum, each) => sum + each.age, 0) / PATIENTS.length
    t.ok(isRounded(table.columns[0].mean, meanAge, table.columns[0].roundedTo))
    t.hasStrict(flow, { cohort: 50, incomplete: 0, withheld: 0 })
    const [withoutSugar, bySite] = sensitivity.map(({ fit }) => fit)
    t.equal(withoutSugar.patients, PATIENTS.length, "each site's one further patient is withheld")
    t.hasStrict(bySite.terms.at(-1), { name: '(site)=3', reference: '1', patients: PER_SITE })
    t.match(
      await study('status', parseStudy(file).name),
      'St Brigid Hospital against City Hospital',
    )
  })

  await t.test("a model's request gives no table and no accounts", LONG, async (t) => {
    const { id } = await ended('cox')
    const requested = await (await requestedStudies(await storesOf(4))).get(id)
    const ask = (name, more) =>
      step(net.institution(4).client, 1, name, {
        study: id,
        request: requested.run.request,
        ...more,
      })
    await t.rejects(ask('claim', { selections: [] }), /not for this study/)
    await t.rejects(ask('compute', { attempt: id }), /not for this study/)
    t.equal((await ask('select')).value.selection, '')
    const again = await ask('fit', { attempt: id, turn: 0, messages: [] })
    t.equal(again.value.kind, 'fitted', 'and no further round')
  })

  await t.test(
    "the guide's model is fitted, at full size although a site is killed",
    LONG,
    async (t) => {
      const file = join(ROOT, 'examples/study/sugar-model.yaml')
      t.ok(
        readFileSync(join(ROOT, 'docs/researchers/models.md'), 'utf8').includes(
          readFileSync(file, 'utf8'),
        ),
      )
      await study('request', file)
      await decide('sugar-model', 1)
      const review = await scene.stele.run('study', 'review', 'sugar-model', '--as', 'weber')
      t.match(review, /linear regression of hba1c on age, sex.*with every value.*not differential/s)
      await Promise.all([decide('sugar-model', 2), decide('sugar-model', 3)])
      if (bySize({ usual: false, full: true })) {
        await statusWhen('sugar-model', ({ message }) => !/approve|selecting/.test(message))
        await net.restartGateway(1)
      }
      const status = await study('status', 'sugar-model', '--wait')
      t.match(status, /Model 1 is ready.*sex=male against female/s)
    },
  )

  await t.test(
    'a model that differs from an earlier one by one patient is refused',
    LONG,
    async (t) => {
      const { id } = await request(studyOf('linear', { name: 'one-less', sites: [1, 2] }))
      await decide(id, 1)
      await api.setStudyOptOut(await clientOf(0), at(1), { study: id, optOut: true })
      const { risk } = JSON.parse(
        await scene.stele.run('study', 'review', id, '--json', '--as', 'weber'),
      )
      t.equal(risk.checks[0].refusal.code, 'STUDY_MODEL_OVERLAP', 'as its steward can see before')
      t.hasStrict(
        risk.earlier.find(({ name }) => name === 'cox'),
        { kind: 'model', patients: PER_SITE, shared: PER_SITE - 1 },
      )
      await decide(id, 2)
      t.match(await ended(id), {
        code: 'STUDY_MODEL_OVERLAP',
        message: /^Nothing was released.*earlier model by fewer than 5/,
        models: { length: 0 },
      })
    },
  )

  await t.test('a patient sees the models that used her data', LONG, async (t) => {
    const refused = await run(studyOf('linear', { name: 'too-small', sites: [1] }))
    t.equal(refused.code, 'STUDY_MODEL_SMALL')
    const usesOf = async (client) =>
      (await api.listPatientStudies(client, at(1))).flatMap((each) =>
        each.usedMs.map(() => each.study.name),
      )
    t.strictSame((await usesOf(await clientOf(0))).sort(), [
      'cox',
      'infarction',
      'linear',
      'sugar-model',
      'too-small',
    ])
    t.strictSame(await usesOf(await clientOf(-1)), [])
  })

  await t.test('a patient who leaves after her row was built stops the model', LONG, async (t) => {
    const client = await clientOf(0)
    const ways = {
      'opted-out': (id) => api.setStudyOptOut(client, at(1), { study: id, optOut: true }),
      withdrawn: async () => revokeConsent(client, fromHex((await listConsents(client))[0].id)),
    }
    for (const [name, leave] of Object.entries(ways)) {
      const { id } = await request(studyOf('linear', { name, sites: [1, 2] }))
      await decide(id, 1)
      // The first site selects while the second steward still holds up the study.
      const requested = await requestedStudies(await storesOf(4))
      const params = { study: id, request: (await requested.get(id)).run.request }
      await eventually(
        () => step(net.institution(4).client, 1, 'select', params),
        ({ value }) => value !== undefined,
        LONG.timeout,
      )
      await leave(id)
      await decide(id, 2)
      t.match(await ended(id), { code: 'DATASET_CONSENT_ENDED', models: { length: 0 } }, name)
    }
  })

  await t.test('one site can fit a model alone', LONG, async (t) => {
    const columns = studyOf('linear').columns.filter(({ name }) => name !== 'sex')
    const codes = ['C50.9', 'F32.9'].map((code) => `http://hl7.org/fhir/sid/icd-10-cm|${code}`)
    const cohort = { lacks: [{ event: 'diagnosis', codes }] }
    const alone = studyOf('linear', { name: 'alone', sites: [3], cohort, columns })
    const { state, message } = await run(alone)
    t.match(message, /runs without these sensitive codes.*F32/)
    t.equal(state, 'done', message)
  })
}
