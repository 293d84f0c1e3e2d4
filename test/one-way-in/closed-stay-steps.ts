// A study counts a stay that only secondary diagnoses close, by every route, and no other closed stay.
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { withdrawRecords } from '../../client/actions/erasure/withdraw-records.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { storedConsents } from '../../client/directives/stored.ts'
import { agreeToMerge, eraseRecords, mergeAccounts, readChart } from '../../client/index.ts'
import { grantConsent, revokeConsent, setDirective } from '../../client/index.ts'
import { researchConsentAt, setResearchConsent } from '../../main/sdk/portal.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { enrolUnclaimed } from '../../institution/enrolment/unclaimed.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { relabelChart } from '../../institution/ingest/relabel.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { concept, STAY } from '../datasets/studies/one-patient.ts'
import { claim } from '../e2e/records/tombstone-steps.ts'
import { ADMISSION, dayOf, DEPRESSION, DOCUMENT, generateStays, HIV } from './closed-stays.ts'
import { PNEUMONIA, RESTRICTED, stayOf } from './closed-stays.ts'

const LONG = { timeout: 300_000 }
const readCase = (name) =>
  readFileSync(new URL(`../cases/studies/${name}.json`, import.meta.url), 'utf8')
const STUDY = JSON.parse(readCase('closed-stay.study'))

function planOf(content, options) {
  const text = Array.isArray(content)
    ? content.map((each) => JSON.stringify(each)).join('\n')
    : content
  const open = async function* () {
    yield Buffer.from(text)
  }
  return planImport([{ name: 'file', open }], {
    labeller: options?.labeller ?? createLabeller(options),
    spool: memorySpool(),
  })
}

/** A new patient with the ordinary research consent. */
async function volunteer(hospital, id = randomUUID(), system = 'urn:oid:2.999.64') {
  const identifier = [{ system, value: id }]
  const birthDate = '1960-05-05'
  const identity = toIdentity({ identifiers: identifier, names: [], birthDates: [birthDate] })
  const subject = await enrolUnclaimed(hospital, identity, false)
  const client = await claim(hospital, subject)
  const wallet = { relations: [{ member: 1 }], account: () => client.signer() }
  const sharer = { client, wallet, relations: [0] }
  await setResearchConsent(sharer, 'HRESCH', true)

  async function rowOf(study) {
    const asked = { study: JSON.stringify(study), request: null, since: null, until: '2026-01-01' }
    const { cohort } = await hospital.door.studyRows({ ...asked, accounts: [subject] })
    return cohort[0]?.row.slice(1)
  }

  /** For each of the first days, whether a study finds a visit with one of the codes. */
  async function found(length, codes = [STAY], confidentiality = 'N') {
    const [sex, admitted] = STUDY.columns
    const days = Array.from({ length }, (_, at) => {
      return { ...admitted, name: `day${at}`, codes, since: dayOf(at), until: dayOf(at) }
    })
    const row = await rowOf({ ...STUDY, columns: [sex, ...days], privacy: { confidentiality } })
    return row?.map((cell) => cell === 'yes')
  }

  async function put(content, options) {
    const stored = []
    const onStored = (_subject, resource, version) => stored.push({ ...resource, ...version })
    const plan = await planOf(content, options)
    await importFhir(hospital, plan, { subject, source: IMPORTER, flush: false, onStored })
    return stored
  }
  const patient = { resourceType: 'Patient', id, identifier, birthDate }
  return { subject, client, sharer, patient, rowOf, found, put }
}

export async function closedStaySteps(t, net, routes, seed) {
  const hospital = net.institution(1)

  for (const [at, route] of ['api', 'bulk', 'put', 'load'].entries())
    await t.test(`closed stays by the route ${route}, seed ${seed}`, LONG, async (t) => {
      const { subject, client, patient, found } = await volunteer(hospital)
      const stays = await generateStays(patient, seed + at)
      const { text } = await routes[route]([
        patient,
        ...stays.flatMap(({ all, part }) => [...all, part]),
      ])
      const expected = stays.map(({ counts }) => counts)
      for (const code of [STAY, PNEUMONIA, STAY.replace('IMP', 'EMER')])
        t.strictSame(await found(stays.length, [code]), expected, code, { text })
      t.notOk((await found(stays.length, [DEPRESSION, HIV])).includes(true))

      const details = { who: 'The patient', device: 'phone', reason: 'own chart' }
      const { resources } = await readChart(client, { subject, purpose: 'PATRQT', details })
      const visits = resources.filter(({ descriptor }) => descriptor.resourceType === 'Encounter')
      t.equal(visits.length, 2 * stays.length, 'the chart has each visit once')
      t.notOk(visits.some(({ descriptor }) => descriptor.confidentiality === 'N'))
      const search = await net.fhir(1, 'GET', `Encounter?patient=${toHex(subject)}`)
      t.notMatch(
        text + search.text + JSON.stringify(visits.map((it) => it.descriptor)),
        /stayMemo|stayCopy/,
      )
    })

  await t.test('closed stays by HL7 v2 and C-CDA', LONG, async (t) => {
    const { put, found } = await volunteer(hospital, 'stay-7')
    const stored = [...(await put(ADMISSION)), ...(await put(DOCUMENT))]
    const visits = stored.filter(({ resourceType }) => resourceType === 'Encounter')
    t.strictSame(
      visits.map(({ confidentiality }) => confidentiality),
      ['R', 'R'],
    )
    t.strictSame(await found(2), [true, true])
    const transfer = (hour, ward) =>
      ADMISSION.replace('120000', `${hour}0000`)
        .replace('A01|closed-stay-1', `A02|closed-stay-${hour}`)
        .replace('|I|', `|I|${ward}`)
    await put(transfer(13, 'North'))
    t.strictSame(await found(1), [true], 'the next version has a copy too')
    await put(transfer(14, 'Psychiatric ward'))
    await put(transfer(15, 'South'))
    t.strictSame(await found(1), [false], 'a sensitive ward closes the later versions as well')
  })

  await t.test(
    'a patient extends her consent to sensitive records, and takes that back',
    LONG,
    async (t) => {
      const { sharer, put, rowOf, found } = await volunteer(hospital)
      await put(readCase('closed-stay'))
      const sensitive = { sensitive: true }
      const depressed = () => found(1, [DEPRESSION], 'R')
      t.equal(await depressed(), undefined)
      await setResearchConsent(sharer, 'HRESCH', true, sensitive)
      t.strictSame(await researchConsentAt(sharer, 'HRESCH', sensitive), [1])
      t.strictSame(await depressed(), [true])
      await setResearchConsent(sharer, 'HRESCH', false, sensitive)
      t.equal(await depressed(), undefined)
      t.strictSame(await rowOf(STUDY), ['yes'], 'the ordinary consent stays')
      await setResearchConsent(sharer, 'HRESCH', true, sensitive)
      await setResearchConsent(sharer, 'HRESCH', false)
      await setResearchConsent(sharer, 'HRESCH', true, sensitive)
      t.strictSame(
        await researchConsentAt(sharer, 'HRESCH'),
        [],
        'the extension never stands alone',
      )
    },
  )

  await t.test('the extension ends with the ordinary consent', LONG, async (t) => {
    const { subject, client, sharer, patient, put } = await volunteer(hospital)
    await put([patient])
    await setResearchConsent(sharer, 'HRESCH', false)
    const terms = { purposes: ['HRESCH'], actions: ['export'], classes: ['research'], days: 30 }
    await grantConsent(
      client,
      { grantee: { member: 1 }, ...terms },
      createTagDictionary(new Uint8Array(32)),
    )
    await setResearchConsent(sharer, 'HRESCH', true, { sensitive: true })
    const stored = await storedConsents(client, { patient: subject, account: client.signer() })
    const ends = stored
      .filter(({ status }) => status === 'active')
      .map((each) => each.terms.rules[0].until)
    t.strictSame(ends, [ends[0], ends[0]])
  })

  await t.test('a prefix finds no sensitive code that an older list left open', LONG, async (t) => {
    const { patient, put, found } = await volunteer(hospital)
    const screening = PNEUMONIA.replace('J18.9', 'Z11')
    const records = ['.4', '.1'].flatMap(
      (end, at) => stayOf(patient, at, { code: screening + end }).all,
    )
    const present = createLabeller()
    await put([patient, ...records], {
      labeller: { ...present, judge: (type) => present.judge(type, {}) },
    })
    t.strictSame(await found(2, [`${screening}.4`]), [true, false], 'the record is open')
    t.strictSame(await found(2, [screening]), [false, true])
  })

  await t.test(
    'a patient who hides her stays hides their copies, also after a merge',
    LONG,
    async (t) => {
      const [own, other] = await Promise.all([volunteer(hospital), volunteer(hospital)])
      await own.put([own.patient, ...stayOf(own.patient, 0).all])
      async function hideStays({ subject, client }) {
        const tags = createTagDictionary(await hospital.door.tagKey(subject))
        const refusal = { effect: 'deny', types: ['Encounter'] }
        return (await setDirective(client, compileDirective(refusal, tags, client.nowMs()))).consent
      }
      const refusal = await hideStays(own)
      t.equal(await own.found(1), undefined)
      await revokeConsent(own.client, refusal)
      await agreeToMerge(own.client, { other: other.subject })
      await agreeToMerge(other.client, { other: own.subject })
      await mergeAccounts(hospital.client, { from: own.subject, into: other.subject })
      t.strictSame(await own.found(1), [true], 'the copy outlasts the merge')
      t.strictSame(await own.found(1, [DEPRESSION]), [false])
      await hideStays(other)
      t.equal(await own.found(1), undefined, 'a refusal at her other account holds too')
    },
  )

  await t.test('a copy lives only as long as its version and its causes', LONG, async (t) => {
    const { subject, client, patient, put, found } = await volunteer(hospital)
    const stays = Array.from({ length: 7 }, (_, at) => stayOf(patient, at))
    const [updated, recoded, withdrawn, erased, relabelled] = stays
    const stored = await put([
      patient,
      ...stays.flatMap(({ principal, stay }) => [principal, stay]),
    ])
    await put([patient, ...stays.flatMap(({ others }) => others)])
    const counted = async () => (await found(7)).flatMap((is, at) => (is ? [at] : []))
    t.strictSame(await counted(), [0, 1, 2, 3, 4, 5, 6], 'the diagnoses came after their stays')

    const recordsOf = ({ stay }) => [stored.find(({ id }) => id === stay.id).record]
    const tags = createTagDictionary(await hospital.door.tagKey(subject))
    async function relabel(options) {
      const plan = await planOf([patient, ...relabelled.all], options)
      const visits = plan.allResources().filter(({ id }) => id === relabelled.stay.id)
      const scope = { subject, tags, source: IMPORTER }
      await relabelChart(hospital, scope, visits, { isPreview: false, withoutTopic: false })
    }
    await put([
      patient,
      { ...updated.stay, meta: RESTRICTED },
      { ...recoded.principal, code: concept(DEPRESSION) },
    ])
    await withdrawRecords(hospital.client, {
      subject,
      records: recordsOf(withdrawn),
      reason: 'entered-in-error',
    })
    await eraseRecords(client, recordsOf(erased))
    await relabel({ minimum: 'R' })
    await put([stays[5].stay], { minimum: 'R' })
    t.strictSame(await counted(), [6])

    await relabel()
    t.strictSame(await counted(), [4, 6], 'relabelling gives a copy to a stay that has none')
    await hospital.door.forgetLabels(subject)
    t.strictSame(await counted(), [], 'a custodian without its labels uses no copy')
  })
}
