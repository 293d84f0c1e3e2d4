// A record that is erased, withdrawn or never collected still closes the records that cite it.
//
// Each case has its own patient. `SECRET` must not reach hospital 2, and `CONTROL` must. A case may
// return a further step, which runs after the custodian's folder was lost and recovered.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import * as stele from '../../client/index.ts'
import { isRemnant } from '../../custodian-api/labels/remnants.ts'
import { NO_LABELS } from '../../custodian-api/patients/patient-file.ts'
import { readStoredChart } from '../../institution/charts/stored-chart.ts'
import { sendLabels } from '../../institution/writes/close-entries.ts'
import { KEEPS_REMNANTS } from '../../institution/writes/earlier-labels.ts'
import { flagsOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { eventually } from '../helpers/dev.ts'
import { settled } from '../helpers/time/settled.ts'
import { segment } from '../helpers/inputs/hl7v2.ts'
import { ORDINARY_CONSENT } from './closings.ts'
import { newAccountsOf } from './readers.ts'
import { ingest } from './routes.ts'
import { TaggedChart, typed } from '../../institution/charts/tagged-chart.ts'
import { unpackLevel } from '../../interop/fhir/import/spread.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const SECRET = 'Quillwort'
const CONTROL = 'Bladdernut'
const OPIOIDS = 'F11.20^Opioid dependence^I10'
const HIV = { coding: [{ system: 'http://snomed.info/sct', code: '86406008' }] }
const PAST = '20250301090000+0000'
const pv1 = (number) => segment('PV1', { 1: '1', 2: 'I', 19: number })

async function newPatient(scene) {
  const patient = await scene.enrolPatient()
  const { id, client, tags, subject } = patient
  const number = randomUUID().slice(0, 13)
  const { door } = scene.net.institution(1)
  const family = `L${number.replaceAll(/\d/g, (digit) => 'ghiklmnopr'[digit])}`
  await scene.ok(1, 'PUT', `Patient/${id}`, {
    resourceType: 'Patient',
    id,
    identifier: [{ system: 'urn:oid:2.999.144', value: number }],
    name: [{ family, given: ['Ida'] }],
    birthDate: '1971-02-03',
  })
  await stele.grantConsent(client, ORDINARY_CONSENT, tags)
  const cx = `${number}^^^&2.999.144&ISO^MR`
  const own = (resourceType, name, more) => ({
    resourceType,
    id: `${name}-${number}`,
    subject: { reference: `Patient/${id}` },
    ...more,
  })
  const labels = () => door.rememberLabels(subject, NO_LABELS)
  const her = {
    patient,
    number,
    cx,
    async send(sender, type, segments, time = PAST) {
      const msh = `MSH|^~\\&|${sender}|North|Stele|Hub|${time}||${type}|${randomUUID()}|P|2.5.1`
      const answer = await ingest(
        scene,
        [msh, `PID|1||${cx}||${family}^Ida||19710203`, ...segments].join('\r'),
      )
      assert.ok(!answer.isRefused, answer.text)
    },
    admit: () => her.send('PAS', 'ADT^A01', [pv1('V1'), `PV2|||${OPIOIDS}`]),
    note: (word = SECRET, visit = 'V1', time = PAST) =>
      her.send(
        'DOC',
        'MDM^T02',
        [
          pv1(visit),
          `TXA|1|PR|TX|${time}||||||||${word}|||||AU`,
          `OBX|1|TX|PR^Progress note^L||Day 5 of ${visit}||||||F`,
        ],
        time,
      ),
    condition: (more = { code: HIV }, name = 'dx') => own('Condition', name, more),
    order: (more = {}) =>
      own('MedicationRequest', 'rx', {
        status: 'active',
        intent: 'order',
        medicationCodeableConcept: { text: SECRET },
        reasonReference: [{ reference: `Condition/dx-${number}` }],
        ...more,
      }),
    async put(resource, expected = /20[01]/) {
      const { status, text } = await scene.net.fhir(
        1,
        'PUT',
        `${resource.resourceType}/${resource.id}`,
        resource,
      )
      assert.match(String(status), expected, text)
    },
    forbid(rule) {
      const choice = { effect: 'deny', actions: ['collect'], ...rule }
      return stele.setDirective(client, stele.compileDirective(choice, tags, Date.now()))
    },
    async recordOf(type) {
      const chart = await readStoredChart(scene.net.institution(1), subject)
      return { chart, ...chart.byTag(tags.tagOf(typed(type))) }
    },
    async erase(type) {
      await stele.eraseRecords(client, [(await her.recordOf(type)).record])
      await eventually(labels, ({ resources }) => resources.some(isRemnant))
    },
    delete: async (type) =>
      scene.ok(1, 'DELETE', `${type}/${stele.toHex((await her.recordOf(type)).record)}`),
    shared: async () => (await scene.ok(2, 'GET', `Patient/${id}/$everything`)).text,
    /** Leaves the label log as release 0.4.0 would have. */
    async loseRemnants() {
      const resources = (await labels()).resources
        .filter((each) => !isRemnant(each))
        .map((each) => ({ ...each, cites: each.cites.filter((name) => name !== KEEPS_REMNANTS) }))
      await door.forgetLabels(subject)
      await door.rememberLabels(subject, { verdicts: [], resources })
      await door.backUp(subject)
    },
  }
  await her.put(own('Observation', 'control', { status: 'final', code: { text: CONTROL } }))
  return her
}

const CASES = {
  async 'a forbidden visit'(her) {
    await her.forbid({ topics: ['substance-use'] })
    await her.admit()
    await her.note()
    await her.send('BEDS', 'ADT^A02', [segment('PV1', { 2: 'I', 3: SECRET, 19: 'V1' })])
    await her.note('Sorrel', 'V2')
    return async () => {
      await her.note(`${SECRET}2`)
      assert.match(await her.shared(), /Sorrel/)
    }
  },
  async 'a forbidden visit that arrives last, or becomes sensitive'(her) {
    await her.forbid({ topics: ['substance-use'] })
    await her.note()
    await her.send('PAS', 'ADT^A04', [segment('PV1', { 2: 'I', 3: SECRET, 19: 'V1' })])
    await her.admit()
  },
  async 'an erased visit'(her) {
    await her.admit()
    await her.erase('Encounter')
    await her.note()
    return () => her.note(`${SECRET}2`)
  },
  async 'a late note of a visit that left no remnant'(her) {
    await her.admit()
    await her.erase('Encounter')
    await her.loseRemnants()
    await her.note()
  },
  async 'an erased visit that moves'(her, scene) {
    const other = await newPatient(scene)
    await other.admit()
    await other.erase('Encounter')
    await her.send('PAS', 'ADT^A45', [`MRG|${other.cx}||||V1`, pv1('V1')])
    await her.note()
  },
  async 'a forbidden reason'(her) {
    await her.forbid({ topics: ['hiv'] })
    await her.put(her.condition(), /403/)
    await her.put(her.order(), /403/)
    return () => her.put(her.order(), /403/)
  },
  async 'a chain of forbidden records, from its end'(her) {
    await her.forbid({ types: ['Condition'] })
    await her.put(her.order())
    const cause = her.condition({ code: HIV }, 'cause')
    await her.put(
      her.condition({ evidence: [{ detail: [{ reference: `Condition/${cause.id}` }] }] }),
      /403/,
    )
    await her.put(cause, /403/)
  },
  async 'a reason in a transaction that a refusal stops'(her, scene) {
    await her.forbid({ types: ['Procedure'] })
    const procedure = { ...her.condition({ status: 'completed' }), resourceType: 'Procedure' }
    const entry = [her.condition(), procedure].map((resource) => ({
      resource,
      request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
    }))
    const { status } = await scene.net.fhir(1, 'POST', '', {
      resourceType: 'Bundle',
      type: 'transaction',
      entry,
    })
    assert.equal(status, 403)
    await her.put(her.order())
  },
  async 'an erased reason'(her) {
    await her.put(her.condition())
    await her.put(her.order())
    await her.erase('Condition')
    await her.put(her.order({ status: 'completed' }))
  },
  async 'an erased reason that becomes sensitive'(her) {
    await her.put(her.condition({ code: { text: 'Fever' } }))
    await her.put(her.order())
    await her.erase('Condition')
    await her.put(her.condition(), /410/)
  },
  async 'the report of a forbidden order'(her) {
    await her.forbid({ types: ['ServiceRequest'] })
    const obr = (more) => segment('OBR', { 1: '1', 2: 'P1', 4: `X^${SECRET}^L`, ...more })
    await her.send('EPR', 'ORM^O01', ['ORC|NW|P1', obr({ 31: OPIOIDS })])
    await her.send('LAB', 'ORU^R01', [
      obr({ 3: 'F1', 7: PAST, 25: 'F' }),
      'OBX|1|NM|K^Potassium^L||4||||||F',
    ])
  },
  async "a deleted order, and the pharmacy's repeat"(her) {
    const drug = `D25^${SECRET}^L|1||mg`
    const encode = () =>
      her.send('RX', 'RDE^O11', ['ORC|NW|RX1|PH1||||||202503010811+0000', `RXE||${drug}`])
    await her.send('EPR', 'OMP^O09', ['ORC|NW|RX1|||||||202503010800+0000', `RXO|${drug}`])
    await encode()
    assert.ok((await her.shared()).includes(SECRET))
    await her.delete('MedicationRequest')
    await encode()
  },
  async "an erased record with an application's tag"(her) {
    const fact = { code: { text: SECRET }, recordedDate: '2025-02-01' }
    await her.put(her.condition(fact))
    await her.erase('Condition')
    const meta = { tag: [{ system: 'urn:stele:application', code: 'any' }] }
    await her.put(her.condition({ ...fact, meta }, 'again'), /410/)
  },
  async 'a forbidden visit of a patient who erases everything and returns'(_her, scene) {
    const her = await newPatient(scene)
    const { consent } = await her.forbid({ topics: ['substance-use'] })
    await her.admit()
    await stele.revokeConsent(her.patient.client, consent)
    await stele.erasePatient(her.patient.client)
    return async () => {
      const soon = new Date(Date.now() + 60_000).toISOString().replaceAll(/\D/g, '').slice(0, 14)
      await her.note(CONTROL, 'V2', `${soon}+0000`)
      await her.note(SECRET, 'V1', `${soon}+0000`)
      const subject = stele.fromHex((await newAccountsOf(scene, her))[0])
      const hospital = scene.net.institution(1)
      const tags = createTagDictionary(await hospital.door.tagKey(subject))
      const chart = new TaggedChart(await readStoredChart(hospital, subject), { tags })
      const levels = chart
        .ofType('DocumentReference')
        .map((each) => unpackLevel(chart.levelOf(each)))
      assert.deepEqual(
        levels.map((each) => each.confidentiality),
        ['N', 'N', 'V', 'V'],
      )
      assert.ok(levels.at(-1).sensitivities.includes('SUD'))
    }
  },
}

/**
 * Each returns the step that leaves the chart as release 0.4.0 would have. It then stays open until
 * the custodian scans the charts, as it does after an upgrade or a recovery.
 */
const STORED_CASES = {
  async 'a stored note of a forbidden visit'(her) {
    await her.forbid({ topics: ['substance-use'] })
    await her.note()
    return () => her.loseRemnants()
  },
  async 'a stored prescription with an erased reason'(her, scene) {
    await her.put(her.condition())
    await her.put(her.order())
    await her.erase('Condition')
    return async () => {
      await her.loseRemnants()
      const {
        chart,
        record,
        packed: [entry],
      } = await her.recordOf('MedicationRequest')
      const labels = {
        ...decodeFlags(flagsOf(entry)),
        tags: tagsOf(entry),
        kinds: entry.labels.kinds,
      }
      await sendLabels(scene.net.institution(1), chart, [
        { ...labels, record, confidentiality: 'N' },
      ])
    }
  },
}

/** Returns the part that must run after a recovery. */
export async function playLevelCases(t, scene) {
  async function check(her, isOpen = false) {
    const text = await her.shared()
    assert.deepEqual([text.includes(CONTROL), text.includes(SECRET)], [true, isOpen])
  }
  /** The steps that follow, by title: once background work has ended, and after the recovery. */
  const whenSettled = new Map()
  const afterRecovery = new Map()
  async function play(title, steps) {
    const her = await newPatient(scene)
    const next = await steps(her, scene)
    await check(her)
    whenSettled.set(title, () => check(her))
    if (next) afterRecovery.set(title, () => next().then(() => check(her)))
  }
  // A scan that still ran could close the chart again before it was seen open.
  async function playStored(title, steps) {
    const her = await newPatient(scene)
    const loseLevel = await steps(her, scene)
    whenSettled.set(title, () => loseLevel().then(() => check(her, true)))
    afterRecovery.set(title, () => check(her))
  }
  async function settleAndRun(t, steps, when) {
    await settled()
    await Promise.all([...steps].map(([title, step]) => t.resolves(step(), `${title}, ${when}`)))
  }
  await Promise.all([
    ...Object.entries(CASES).map(([title, steps]) => t.resolves(play(title, steps), title)),
    ...Object.entries(STORED_CASES).map(([title, steps]) =>
      t.resolves(playStored(title, steps), title),
    ),
  ])
  await settleAndRun(t, whenSettled, 'settled')
  return (t) => settleAndRun(t, afterRecovery, 'after a recovery')
}
