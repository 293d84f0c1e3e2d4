// The study demo's steps, then weekly counts, restarts and refusals, on one network.
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { volunteerClient, volunteersOf } from '../../add-ons/studies/cli/volunteers.ts'
import { erasePatient } from '../../client/actions/erasure/erase.ts'
import { postToPortal, signedMethod } from '../../client/gateway/call.ts'
import * as api from '../../main/sdk/portal.ts'
import { readDocument } from '../../contracts/anonymization/document.ts'
import { budgets } from '../../contracts/anonymization/tables.ts'
import { readParquet } from '../../datasets/anonymize/parquet.ts'
import { readForm } from '../../datasets/federated/files.ts'
import { placed, placesFile } from '../../datasets/federated/overlaps.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { setScene, STEPS, VOLUNTEERS } from '../../examples/study/steps.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { requestedStudies, studyFiles, valuesIn } from '../../add-ons/studies/gateway/stores.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { MODEL_PATIENTS, modelSteps } from '../datasets/models/on-network.ts'
import { compareWithSql } from '../datasets/studies/on-network.ts'
import { EXAMPLES, syntheaBundles } from '../datasets/studies/sources.ts'
import { sqlRows } from '../datasets/studies/sql-rows.ts'
import { demoCommands } from '../helpers/networks/demo-commands.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { bySize } from '../helpers/runner/size.ts'
import { countSteps } from './study-count-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
/** Each signed request costs two proofs. */
const POLL_MS = 200
const example = (name) =>
  parseStudy(readFileSync(new URL(`../../examples/study/${name}.yaml`, import.meta.url), 'utf8'))
const TABLE = example('blood-sugar')
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex')

process.env['STELE_NODE_FLAGS'] += ` --import=${import.meta.resolve('./short-silence.js')}`
const net = await startSampleNetwork(t)
const scene = await setScene(net.network, () => {})
scene.stele = demoCommands(t, net.network.directory)
const at = (member) => ({ member, portal: net.gateway(member).portal })
const { client: researcher } = await net.person('lindqvist')
const stewards = await Promise.all(['weber', 'moreau', 'novak'].map((name) => net.person(name)))
/** The first has withdrawn by the end of the demo. */
const consenting = volunteersOf(VOLUNTEERS).slice(1)

const request = (study) => api.requestStudy(researcher, at(4), { text: JSON.stringify(study) })
const statusWhen = (name, holds) =>
  eventually(
    () => sleep(POLL_MS).then(() => api.getStudyStatus(researcher, at(4), name)),
    holds,
    LONG.timeout,
  )
const requested = await requestedStudies(await storesOf(4))

/** Watches the coordinator's file, which costs the network nothing, and then asks as the researcher. */
async function ended(name) {
  const status = () => api.getStudyStatus(researcher, at(4), name)
  const { id } = await eventually(status, Boolean)
  await eventually(
    () => requested.get(id),
    ({ end }) => end !== undefined,
    LONG.timeout,
  )
  return eventually(status, ({ state }) => state !== 'running')
}

async function decide(name, member, approve = true) {
  const { client } = stewards[member - 1]
  const isThere = (items) => items.some(({ id, study }) => [id, study.name].includes(name))
  await eventually(() => api.listOfferedStudies(client, at(member)), isThere)
  await api.decideStudy(client, at(member), { study: name, approve })
}

async function run(study) {
  await request(study)
  await Promise.all(study.sites.map((member) => decide(study.name, member)))
  return ended(study.name)
}

async function storesOf(member) {
  const config = loadGatewayConfig(net.gateway(member).config)
  const passphrase = readFileSync(join(net.folderOf(member), 'passphrase'), 'utf8').trim()
  return new GatewayContext(config, { masterKey: await gatewayKeyOf(config, passphrase) })
}

/** Asks a site for a step, as `client`. */
function step(client, member, name, params) {
  const body = JSON.stringify(params)
  const signed = { step: name, size: Buffer.byteLength(body), sha256: sha256(body) }
  const headers = {
    ...client.signedHeaders(signedMethod(member, 'study_step'), signed),
    'stele-params': encodeURIComponent(JSON.stringify(signed)),
    'content-type': 'application/octet-stream',
  }
  return postToPortal(at(member), 'study_step', { headers, body })
}

for (const [title, demoStep] of STEPS)
  await t.test(title, LONG, (t) => t.resolves(demoStep(scene, () => {})))

await t.test(
  'the result comes as Parquet with a report and a manifest, and names nobody',
  LONG,
  async (t) => {
    const asked = { study: 'blood-sugar', format: 'parquet', table: 1 }
    const [table, report, manifest] = await api.fetchStudy(researcher, at(4), asked)
    t.equal((await readParquet(table.bytes)).rows.length, 24)
    const texts = [report, manifest].map(({ bytes }) => Buffer.from(bytes).toString())
    t.match(texts[0], /every rule of the policy is met/)
    t.match(texts[0], /patients at City Hospital, Lakeside Clinic and St Brigid Hospital/)
    t.hasStrict(JSON.parse(texts[1]), {
      file: { sha256: sha256(table.bytes) },
      sites: [{ member: 1, patients: 8 }],
      siteNames: { 1: 'City Hospital' },
    })
    const { id } = (await volunteerClient(net.institution(1), consenting[0])).signer()
    t.notMatch(texts.join(), new RegExp(`${toHex(id)}|volunteer-`))
    t.equal((await request(TABLE)).tables.length, 2, 'repeating the request makes no further table')
  },
)

// The site holds this offer open for some seconds, so a later case looks at how it has ended.
await t.test('a study is requested from a site that will stay silent', LONG, (t) =>
  t.resolves(request({ ...TABLE, name: 'silent', sites: [3], waitDays: 1e-6 })),
)

await countSteps(t, { net, scene, at, researcher, step, table: TABLE })

await t.test('a steward can export what a release by hand needs', LONG, async (t) => {
  const files = await api.exportStudyFiles(stewards[0].client, at(1))
  t.equal(files.length, 4)
  const path = join(net.network.directory, files[1].name)
  writeFileSync(path, files[1].bytes)
  const places = await readForm(path, placesFile, 'places')
  const state = remoteState(net.institution(1).client)
  const persons = await placed(state, places.release, 1, {
    documents: [],
    kept: [],
    places: [places],
  })
  const selected = readDocument(files[0].bytes).selections[0].persons
  const accounts = (list) => list.map(({ account }) => toHex(account)).sort()
  t.strictSame(accounts(persons), accounts(selected))
  t.strictSame([...new Set(persons.map(({ classIndex }) => classIndex))].sort(), [0, 1, 2, 3])
})

await t.test('nobody gets further than their role and the approval allow', LONG, async (t) => {
  const refused = { code: 'GATEWAY_FORBIDDEN' }
  const { id } = await request({ ...TABLE, name: 'undecided' })
  await eventually(
    () => api.listOfferedStudies(stewards[0].client, at(1)),
    (items) => items.length === 2,
  )
  const decision = { study: 'undecided', approve: true }
  await t.rejects(api.decideStudy(researcher, at(1), decision), refused)
  await t.rejects(
    api.decideStudy(stewards[1].client, at(1), decision),
    refused,
    "another site's steward",
  )
  const { client: physician } = await net.person('rao')
  await t.rejects(api.requestStudy(physician, at(2), { text: JSON.stringify(TABLE) }), refused)
  const selecting = { study: id, request: id }
  await t.rejects(step(researcher, 1, 'select', selecting), refused)
  await t.rejects(step(net.institution(2).client, 1, 'select', selecting), refused, 'not its study')
  await t.rejects(step(net.institution(4).client, 1, 'select', selecting), {
    code: 'STUDY_DECLINED',
  })
  const { client: ben } = await net.person('ben')
  t.strictSame(
    (await api.listPatientStudies(ben, at(1))).map(({ study }) => study.name),
    ['blood-sugar'],
  )

  await decide('undecided', 2, false)
  t.match(await ended('undecided'), {
    state: 'failed',
    message: /Lakeside Clinic declined/,
    tables: { length: 0 },
  })
  await t.rejects(api.fetchStudy(researcher, at(4), { study: 'undecided', format: 'csv' }), {
    code: 'STUDY_NO_RESULT',
  })
})

await t.test(
  'a small cohort, a silent site and a spent budget each end with their cause',
  LONG,
  async (t) => {
    const nobody = { ...TABLE, name: 'nobody', sites: [2], cohort: { ageMin: 100 } }
    const tooFew = { ...TABLE, name: 'too-few', sites: [2, 3], privacy: { k: 17 } }
    const regrouped = { ...TABLE, name: 'regrouped', sites: [2], privacy: { k: 4, overlaps: 0 } }
    const ends = await Promise.all([run(nobody), run(tooFew), ended('silent'), run(regrouped)])
    t.match(ends[0], {
      code: 'STUDY_COHORT_SMALL',
      message: /at Lakeside Clinic, fewer than 5.*too few are left after cohort.age/,
    })
    t.match(ends[1], { code: 'STUDY_COHORT_SMALL', message: /fewer than k = 17/ })
    t.match(ends[2], { code: 'STUDY_SITE_SILENT', message: /St Brigid Hospital did not decide/ })
    t.match(ends[3], {
      code: 'STUDY_BUDGET_SPENT',
      message: /^Nothing was released.*privacy.overlaps/,
      tables: { length: 0 },
    })
  },
)

await t.test(
  'a table is finished although the coordinator and a site are killed',
  LONG,
  async (t) => {
    const region = { name: 'region', kind: 'region', values: ['North', 'South'] }
    const privacy = { k: 2, overlaps: 2 }
    await request({
      ...TABLE,
      name: 'restarted',
      sites: [2, 3],
      cohort: {},
      columns: [region],
      privacy,
    })
    await decide('restarted', 2)
    const { waitingFor } = await statusWhen('restarted', (status) => status.waitingFor.length === 1)
    t.strictSame(waitingFor, [{ member: 3, name: 'St Brigid Hospital', reason: 'approval' }])
    await decide('restarted', 3)
    await statusWhen('restarted', ({ message }) => !/approve|selecting/.test(message))
    await Promise.all([net.restartGateway(4), net.restartGateway(3)])
    t.match(await ended('restarted'), {
      state: /^done$/,
      tables: [{ number: 1, rows: 18, classes: 2 }],
    })
  },
)

await t.test(
  'a weekly series appears by itself, and stops when its budget is spent',
  LONG,
  async (t) => {
    // At this epsilon the noise is zero but for a chance of 1 in 10^40.
    const series = { start: '2026-01-05', epsilon: 100, budget: 350 }
    const study = { ...example('respiratory'), series }
    const { id } = await request(study)
    await decide(study.name, 1)
    const absent = consenting.find(({ member, illOn }) => member === 2 && illOn === '2026-01-13')
    const client = await volunteerClient(net.institution(2), absent)
    const hasStudy = (items) => items.some((each) => each.id === id)
    await eventually(() => api.listOfferedStudies(stewards[1].client, at(2)), hasStudy)
    // She opts out before her own hospital approves.
    await api.setEarlyStudyOptOut([{ client, at: at(2) }], { id, study }, true)
    t.notOk(hasStudy(await api.listPatientStudies(client, at(2))), 'it shows no unapproved text')
    await Promise.all([decide(study.name, 2), decide(study.name, 3)])
    const status = await ended(study.name)
    t.match(status, { state: 'stopped', message: /budget of 350 is spent after 3 weekly counts/ })

    const weeks = ['2026-01-05', '2026-01-12', '2026-01-19', '2026-01-26']
    const countOf = (week, illness) =>
      consenting.filter(
        (each) =>
          each !== absent &&
          each.illness === illness &&
          each.illOn >= weeks[week] &&
          each.illOn < weeks[week + 1],
      ).length
    const expected = [0, 1, 2].map((week) => ({
      start: weeks[week],
      counts: ['influenza', 'covid', 'none'].map((illness) =>
        countOf(week, illness) < 2 ? null : countOf(week, illness),
      ),
    }))
    t.strictSame(status.series.weeks, expected)
    const usesOf = async (who) => {
      const mine = await api.listPatientStudies(
        await volunteerClient(net.institution(2), who),
        at(2),
      )
      return mine.find((each) => each.id === id).usedMs.length
    }
    t.strictSame(
      [await usesOf(absent), await usesOf(consenting.find(({ member }) => member === 2))],
      [0, 1],
    )
    const spent = await remoteState(net.institution(4).client).read((reader) =>
      reader.get(budgets, fromHex(id), 'PUBHLTH', 4),
    )
    t.equal(spent, 300_000_000, 'the ledger has charged for three weeks')
  },
)

await t.test(
  'an opt-out outlasts a changed file, and an empty column is named',
  LONG,
  async (t) => {
    const [age, , hba1c] = TABLE.columns
    const columns = [age, { ...hba1c, unit: 'kg' }]
    const lacks = [{ codes: ['ICD-10-CM|E10.9', 'ICD-10-CM|O24.410'] }]
    const study = {
      ...TABLE,
      name: 'reworded',
      cohort: { ...TABLE.cohort, lacks },
      sites: [3],
      columns,
      privacy: { k: 2, overlaps: 9 },
    }
    const { id, tables, message } = await run(study)
    t.match(message, /No row has a value for hba1c/)
    const review = await api.getStudyRisk(stewards[2].client, at(3), id)
    const [, report] = await api.fetchStudy(researcher, at(4), { study: id, format: 'csv' })
    for (const text of [review.warnings.join(), Buffer.from(report.bytes).toString()])
      t.match(text, /exclusion cohort.lacks.0 has sensitive codes.*runs without.*O24.410/s)
    const who = consenting.find(({ member }) => member === 3)
    await api.setStudyOptOut(await volunteerClient(net.institution(3), who), at(3), {
      study: id,
      optOut: true,
    })
    const next = await request({ ...study, description: 'Other words.' })
    await decide(next.id, 3)
    t.strictSame([tables[0].rows, (await ended(next.id)).tables[0].rows], [8, 7])
  },
)

await t.test('an erased patient is no longer known as a case', LONG, async (t) => {
  const client = await volunteerClient(
    net.institution(2),
    consenting.find(({ member }) => member === 2),
  )
  const context = await storesOf(2)
  const isCase = async () =>
    (await valuesIn(studyFiles(context, 'cases'))).some(
      ({ times }) => toHex(client.signer().id) in times,
    )
  t.ok(await isCase())
  await erasePatient(client)
  await eventually(
    () => api.listPatientStudies(client, at(2)),
    (items) => items.length === 0,
  )
  await net.reopenGateway(2)
  t.notOk(await eventually(isCase, (is) => !is))
})

// These add patients, so they come last.
const helpers = { at, request, decide, statusWhen, ended, run, step, storesOf }
await modelSteps(t, { net, scene, before: VOLUNTEERS, ...helpers })

await t.test('the rows of three studies equal those of an SQL query', { timeout: 0 }, async (t) => {
  const isFull = bySize({ usual: false, full: true })
  const size = isFull ? { perSite: 107, others: syntheaBundles() } : { perSite: 3 }
  const files = await compareWithSql(t, net, { before: VOLUNTEERS + MODEL_PATIENTS, ...size })
  if (!isFull) return
  const expected = sqlRows(files, new Date().toISOString().slice(0, 10))
  for (const each of EXAMPLES) {
    // Of the earlier volunteers, only the study of strokes would take any. They were ill in 2026.
    const earlier = { codes: example('respiratory').cohort.has[0].codes, since: '2026-01-01' }
    const cohort = { ...each.cohort, lacks: [...each.cohort.lacks, earlier] }
    const { state, message } = await run({ ...each, cohort, privacy: { overlaps: 20 } })
    t.equal(state, 'done', message)
    const [table] = await api.fetchStudy(researcher, at(4), { study: each.name, format: 'csv' })
    const lines = Buffer.from(table.bytes).toString().trimEnd().split(/\r?\n/).slice(1)
    t.strictSame(
      lines.map((line) => line.split(',')[2].replaceAll('"', '')).sort(),
      Object.values(expected[each.name])
        .map((row) => row[2])
        .sort(),
      `the released table of ${each.name} has the same ${lines.length} values`,
    )
  }
})
