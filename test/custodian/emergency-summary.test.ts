// What the first step of break-glass opens, whichever release stored the records and in what order.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { emergencyChartText } from '../../cli/commands/emergency/emergency-text.ts'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import { readChart, readRows } from '../../contracts/charts/read.ts'
import { sourcesAt } from '../../contracts/index.ts'
import { planSummary } from '../../custodian/links/summary-stored.ts'
import {
  resourceEntry,
  taggerOf,
  withSummaryFlags,
} from '../../institution/charts/resource-entry.ts'
import { SUMMARY_RULE } from '../../institution/charts/summary-rule.ts'
import { readableCharts } from '../../node/charts/readable-charts.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { flagsOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { SUMMARY_BIT } from '../../primitives/calls/charts/pack-labels.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'

const tagKey = new Uint8Array(32).fill(3)
const tagOf = taggerOf(createTagDictionary(tagKey))
const idsOf = (resources) => resources.map(({ id }) => id).sort()

/** As releases 0.2.0 and 0.3.0 labelled the resources of this file. */
const asReleased = (entry) => ({
  ...entry,
  summary: entry.known.resource.resourceType === 'Patient',
  tags: entry.tags.filter((tag) => tag !== tagOf(SUMMARY_RULE)),
})

class Hospital extends ConsentWorld {
  /** The newest version of each record, by its key in hex. */
  stored = new Map()
  /** The ids of what the custodian has decrypted. */
  decrypted = []

  labels(...given) {
    return { ...super.labels(...given), kinds: ['type', 'instance'] }
  }

  get log() {
    const { reader, revision, patient } = this
    const rows = readRows(reader, patient.account, 0, revision)
    return { head: { revision }, rows, chart: readChart(reader, patient.account) }
  }

  get lastChange() {
    return this.log.rows.at(-1)?.height ?? 0n
  }

  write(resources, isReleased = false) {
    const entries = resources.map(({ level = 'N', fullUrl, ...json }) => {
      const { resourceType, id } = json
      const resource = {
        ...{ resourceType, id, reference: fullUrl ?? `${resourceType}/${id}` },
        ...{ class: 'clinical', confidentiality: level, codes: [], sensitivities: [] },
        bytes: utf8Bytes(JSON.stringify(json)),
      }
      const entry = resourceEntry(resource, { tagOf, resolve: () => undefined })
      return { ...entry, record: this.recordId(id), known: { resource } }
    })
    for (const each of entries) this.stored.set(toHex(each.record.subarray(0, 16)), each)
    assert.equal(this.store(isReleased ? entries.map(asReleased) : withSummaryFlags(entries)), 'OK')
  }

  read({ key }) {
    const { record, descriptor, content: bytes } = this.stored.get(toHex(key))
    const place = { subject: this.patient.account, source: { name: 'city' } }
    return { ...place, record, descriptor: parseDescriptor(descriptor), bytes }
  }

  /** Plans anew after each few records, as after a crash. */
  async complete(since = 0n, unreadable = '') {
    const open = (entries) =>
      entries.map((entry) => {
        assert.equal(entry.state, 'live')
        const { descriptor, bytes } = this.read(entry)
        this.decrypted.push(descriptor.id)
        const content = async () => (descriptor.id === unreadable ? undefined : bytes)
        return { entry, descriptor, content }
      })
    for (let round = 0; round < 10; round++) {
      const { calls, isComplete } = await planSummary({ log: this.log, tagKey, open }, since)
      if (calls.length === 0) return isComplete
      const [{ subject, records }] = calls
      const labels = this.labels(records.slice(0, 7))
      this.send(this.hospital, 'charts', 'relabel', { subject, revision: this.revision, labels })
    }
    assert.fail('the relabelling does not end')
  }

  firstStep() {
    this.declared ??= this.send(this.doctor, 'emergency', 'declare', {
      subject: this.patient.account,
    })
    const { entries } = this.ask(this.doctor, { purpose: 'BTG', capacity: 'emergency' })
    return entries.map((each) => this.read(each))
  }

  get openIds() {
    return idsOf(this.firstStep().map(({ descriptor }) => descriptor))
  }
}

const of = (resourceType, id, text, rest = {}) => ({ resourceType, id, code: { text }, ...rest })
const to = (...names) => names.map((reference) => ({ reference }))
const coded = (code) => ({ coding: [{ code }] })
const resolved = { clinicalStatus: coded('resolved') }
const resistant = { interpretation: [coded('R')] }

const ALONE = [
  of('Consent', 'dnr', '', { status: 'active', category: [coded('dnr')] }),
  of('Consent', 'revoked', '', { status: 'inactive', category: [coded('dnr')] }),
  of('ServiceRequest', 'order', 'Full code'),
  of('Flag', 'airway', 'Difficult airway'),
  of('Device', 'pacemaker', '', { type: { text: 'Cardiac pacemaker' } }),
  of('Procedure', 'removal', 'Removal of cardiac pacemaker'),
  of('Observation', 'pregnant', 'Pregnancy status'),
  of('Condition', 'delivered', 'Normal pregnancy', resolved),
  of('Condition', 'allergy', 'Allergy to penicillin', resolved),
  of('Condition', 'cancer', 'Breast cancer', resolved),
  of('Immunization', 'tetanus', ''),
  of('Procedure', 'spleen', 'Splenectomy'),
  of('Observation', 'group', 'ABO and Rh group', { valueString: 'O negative' }),
  of('RelatedPerson', 'spouse', '', { telecom: [{ system: 'phone', value: '555 0100' }] }),
  of('Flag', 'language', 'Interpreter needed', { category: [coded('admin')] }),
]
/** Each comes after those that it cites. */
const RELATED = [
  of('Specimen', 'blood', ''),
  of('Observation', 'germ', 'KLPN'),
  of('Observation', 'drug', 'Meropenem', {
    ...resistant,
    derivedFrom: to('urn:uuid:germ'),
    specimen: to('Specimen/blood')[0],
  }),
  of('Observation', 'urine', 'Urine culture', { valueString: 'Escherichia coli' }),
  of('Observation', 'esbl', 'ESBL', { derivedFrom: to('Observation/urine') }),
  of('Observation', 'drug-2', 'Ampicillin', resistant),
  of('Observation', 'germ-2', 'ECOL', { hasMember: to('Observation/drug-2') }),
  of('DiagnosticReport', 'void', 'Laboratory', {
    status: 'entered-in-error',
    result: to('Observation/germ-2', 'Observation/inr'),
  }),
]
const LATER = [
  of('Observation', 'inr', 'INR', { valueQuantity: { value: 5.9 } }),
  of('DiagnosticReport', 'clotting', 'Clotting', { result: to('Observation/inr') }),
  of('Observation', 'serology', 'Lyme IgG', {
    category: [coded('MB')],
    interpretation: [coded('R')],
  }),
  of('Encounter', 'stay', '', { status: 'finished' }),
  of('Condition', 'throat', 'Sore throat', resolved),
  of('Procedure', 'talk', 'Medication reconciliation'),
  of('Flag', 'mistake', 'Difficult airway', { status: 'entered-in-error' }),
  of('Specimen', 'swab', ''),
  of('RelatedPerson', 'donor', ''),
  of('RelatedPerson', 'employer', '', { relationship: [coded('E')], telecom: [{ value: '555' }] }),
  of('Flag', 'bills', 'Unpaid bills, refer to collections'),
  of('Flag', 'parking', 'Has a parking permit', { category: [coded('admin')] }),
]
const RESTRICTED = of('Observation', 'private', 'Culture', {
  level: 'R',
  specimen: to('Specimen/swab')[0],
})
const ALL = [...LATER, RESTRICTED, ...RELATED, ...ALONE]
const EXPECTED = idsOf([...ALONE, ...RELATED])

t.test('an import needs no custodian, which opens no ordinary record', async (t) => {
  const hospital = new Hospital()
  hospital.write([...ALONE, ...LATER])
  await hospital.complete()
  t.same(hospital.decrypted, [])
  hospital.write(ALL)
  t.same(hospital.openIds, EXPECTED)
  await hospital.complete()
  t.equal(hospital.revision, 2, 'nothing is relabelled')
})

t.test(
  'any mix of releases and imports opens the same, and closed records stay closed',
  async (t) => {
    const each = (arbitrary, { length }) =>
      fc.array(arbitrary, { minLength: length, maxLength: length })
    const writers = each(fc.constantFrom('same', 'same', 'released', 'today'), ALL)
    const fates = each(fc.constantFrom('N', 'N', 'N', 'R', 'V', 'withdraw', 'erase'), ALONE)
    const property = fc.property(writers, fates, fc.boolean(), async (by, fated, isFollowing) => {
      const hospital = new Hospital()
      const fateOf = (resource) => fated[ALONE.indexOf(resource)] ?? 'N'
      const batch = []
      for (const [at, resource] of ALL.entries()) {
        const level = fateOf(resource)
        batch.push(['R', 'V'].includes(level) ? { ...resource, level } : resource)
        if (by[at] === 'same' && at < ALL.length - 1) continue
        const since = hospital.lastChange
        hospital.write(batch.splice(0), by[at] !== 'today')
        if (isFollowing) await hospital.complete(since)
      }
      for (const resource of ALONE) {
        const args = {
          subject: hospital.patient.account,
          records: [hospital.recordId(resource.id)],
        }
        if (fateOf(resource) === 'erase') hospital.send(hospital.patient, 'charts', 'erase', args)
        if (fateOf(resource) === 'withdraw')
          hospital.send(hospital.hospital, 'charts', 'withdraw', { ...args, reason: 'duplicate' })
      }
      const allButFlag = () =>
        hospital.log.chart.entries.map((one) => [
          one.version,
          one.state,
          flagsOf(one) | SUMMARY_BIT,
          tagsOf(one).map(toHex),
        ])
      const before = allButFlag()
      if (!isFollowing) assert.ok(await hospital.complete())
      assert.deepEqual(allButFlag(), before)
      assert.deepEqual(
        hospital.openIds,
        idsOf([...RELATED, ...ALONE.filter((one) => fateOf(one) === 'N')]),
      )
    })
    await t.resolves(fc.assert(property, { seed: 117, numRuns: 20 }))
  },
)

t.test(
  'a record that does not open is left for a retry, and subscribers get no news',
  async (t) => {
    const hospital = new Hospital()
    hospital.grant()
    hospital.write(ALL, true)
    const query = {
      subject: toHex(hospital.patient.account),
      reader: toHex(hospital.doctor.account),
      purpose: 'TREAT',
    }
    const sources = () => sourcesAt(hospital.reader, hospital.timeMs)
    const news = async (changedAfter) =>
      (await readableCharts(sources, { ...query, changedAfter }, async () => {})).items
    const height = Number(hospital.lastChange)
    t.same(hospital.openIds, [])
    t.equal(await hospital.complete(0n, 'dnr'), false)
    t.same(
      hospital.openIds,
      EXPECTED.filter((id) => id !== 'dnr'),
    )
    t.equal(await hospital.complete(), true)
    t.same(hospital.openIds, EXPECTED)
    t.same([(await news(height)).length, (await news(height - 1)).length], [0, 1])
  },
)

t.test('an administrative alert loses the flag that release 0.4.0 gave it', async (t) => {
  const hospital = new Hospital()
  hospital.write([of('Flag', 'bills', 'Unpaid bills')])
  hospital.store(
    [...hospital.stored.values()].map((each) => ({ ...asReleased(each), summary: true })),
  )
  t.same(hospital.openIds, ['bills'])
  await hospital.complete()
  t.same(hospital.openIds, [])
})

t.test('an organism opens after a correction, and when it is cited by its fullUrl', async (t) => {
  const hospital = new Hospital()
  const germ = of('Observation', 'germ', 'KLPN', { fullUrl: 'urn:uuid:1' })
  const drug = of('Observation', 'drug', 'Meropenem', {
    ...resistant,
    derivedFrom: to('urn:uuid:1'),
  })
  hospital.write([germ, drug, ...LATER], true)
  await hospital.complete()
  t.same(hospital.openIds, ['drug', 'germ'])
  const since = hospital.lastChange
  hospital.write([{ ...germ, status: 'corrected' }])
  await hospital.complete(since)
  t.same(hospital.openIds, ['drug', 'germ'])
})

t.test('the first step prints what an emergency needs, and nothing over as current', async (t) => {
  for (const [name, expected] of Object.entries({
    'code-status': /^Code status: .*resuscitate[^]*^Allergies/im,
    alert: /^Alert: Difficult airway[^]*^Allergies/m,
    implant: /^Implant: .*defibrillator[^]*^Allergies/im,
    'allergy-as-problem': /^Allergies\n.*penicillin/m,
    culture: /^Cultures\n[^]*Klebsiella.*\n +Meropenem: Resistant/m,
    'ended-stay': /Heparin.*stay/i,
    'old-visit-diagnosis': /^Diagnoses of past visits\n.*(?:throat|pharyngitis)/im,
    'stale-abnormal': /^Latest results\n +Results open with the full chart.*(?![^])/m,
  })) {
    const file = new URL(`../cases/real-charts/${name}.json`, import.meta.url)
    const hospital = new Hospital()
    hospital.write(JSON.parse(readFileSync(file, 'utf8')).entry.map(({ resource }) => resource))
    t.match(emergencyChartText(hospital.firstStep(), null, true), expected, name)
  }
})
