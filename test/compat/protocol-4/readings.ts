/** Uses everything in the fixture of release 0.4.0, under the rules in `../full/reading.ts`. */
import { sendAll } from '../../helpers/clients/feed.ts'
import type { Fixture } from '../full/open.ts'
import { call, pick, reading, resourcesOf, type Readings } from '../full/reading.ts'
import { OFFLINE as OF_EARLIER_RELEASE } from '../full/readings.ts'
import { weightOf } from '../full/requests.ts'
import { erase, get, readChart, refresh, TREATMENT } from '../protocol-3/requests.ts'
import { valuesAt, valuesIn } from '../protocol-3/requests.ts'
import { asPatient, CODES, configFlags, custodyStatus, DEPARTED } from './requests.ts'
import { EMERGENCY_CHOICES, governanceFlags, importWeight, moveMessage } from './requests.ts'
import { patientResource, READER, resultMessage, runStudy, SUCCESSOR } from './requests.ts'
import { waitForRepair } from './requests.ts'

/** The names of the drugs, allergies and diagnoses, in alphabetical order. */
export const clinicalNames = (resources): string[] =>
  resources.flatMap((each) => (each.medicationCodeableConcept ?? each.code)?.text ?? []).sort()

/** Returns the names that Dr Rao sees at each step of break-glass. */
export async function breakGlass(f: Fixture, account: string) {
  const { client } = await f.person('rao')
  const input = { subjects: [f.sdk.fromHex(account)], details: TREATMENT.details }
  async function take(step): Promise<string[] | 'denied'> {
    try {
      const { resources } = await step(client, input)
      return clinicalNames(resources.map(({ bytes }) => JSON.parse(Buffer.from(bytes))))
    } catch (error) {
      if (error.code === 'CLIENT_ACCESS_DENIED') return 'denied'
      throw error
    }
  }
  const first = await take(f.emergency.breakGlass)
  const second = await take(f.emergency.extendBreakGlass)
  return { first, second }
}

/** Returns the weights that Dr Rao reads in the chart of the departed member's patient. */
export async function departedChart(f: Fixture) {
  const { resources, missing } = await readChart(f, 'rao', 'hana')
  return { values: valuesIn(resources, CODES.departed), missing }
}

/** The control ids of the HL7 v2 messages among the resources. */
export const messageIds = (resources): string[] =>
  resources
    .filter(({ resourceType }) => resourceType === 'DocumentReference')
    .map(({ content }) => atob(content[0].attachment.data).split('|')[9])
    .sort()

export const OFFLINE: Readings = pick(
  OF_EARLIER_RELEASE,
  'a data folder replays',
  'snapshot',
  'governance keys',
)

export const ONLINE: Readings = {
  'the succession is open': reading(['"successor":2', '[1,2,3,4,5]', '[51.5,52.5]'], async (f) => {
    const { members, groups } = await custodyStatus(f)
    const waiting = groups.filter(({ holders }) => holders.includes(DEPARTED.member))
    return {
      members: members.map((each) => pick(each, 'member', 'present', 'successor', 'recovery')),
      waiting: waiting.map((each) => pick(each, 'packs', 'threshold', 'holders')),
      chart: await departedChart(f),
    }
  }),
  // Number 1 shows that the command has used the stored recovery, and announced no other.
  'the successor finishes it': reading(['"complete","number":1', '[51.5,52.5,53.5]'], async (f) => {
    const { member, folder } = SUCCESSOR
    await f.stopCustodian(member)
    const recovered = await f.stele.json('custody', 'recover', ...governanceFlags(folder))
    await f.stele.start('custodian', `${folder}/custodian.yaml`)
    await f.stele.json('search', 'index', ...configFlags(folder))
    await waitForRepair(f)
    await f.stele.json('custody', 'status', '--all', ...configFlags(folder))
    await importWeight(f, folder, 53.5)
    return {
      recovered: pick(recovered, 'state', 'number', 'charts', 'failed'),
      chart: await departedChart(f),
    }
  }),
  round: reading(['[[60.5],', '[68.5]]'], async (f) => ({
    stored: f.notes.largestRound,
    values: await Promise.all(
      Object.keys(EMERGENCY_CHOICES).map((name) => valuesAt(f, 1, name, CODES.round)),
    ),
  })),
  'linked originals': reading(['"shared":["LEA-1"]', '"afterErasure":["LEA-2"]'], async (f) => {
    const shared = await get(f, READER, `DocumentReference?patient=${f.notes.accounts.lea}`)
    const { resources } = await readChart(f, 'lea', 'lea')
    const { record } = resources.find(({ valueQuantity }) => valueQuantity?.value === 139.25)
    return {
      shared: messageIds(resourcesOf(shared)),
      own: messageIds(resources),
      isErased: await erase(f, 'lea', record),
      afterErasure: messageIds((await readChart(f, 'lea', 'lea')).resources),
    }
  }),
  'the tombstone of a result': reading(['PARTLY_CLOSED', '410', '"values":[]'], async (f) => {
    // With a new id and a later `lastUpdated`, only the stored fingerprint identifies this copy.
    const copy = {
      ...weightOf('lea', 'copy', 7.3191, CODES.erased),
      meta: { lastUpdated: new Date().toISOString() },
      effectiveDateTime: '2026-09-01T08:00:00Z',
      valueQuantity: { value: 7.3191, unit: 'mmol/L' },
    }
    const { status } = await f.fhir('PUT', 'Observation/copy', copy).catch((refusal) => refusal)
    return {
      status,
      answers: await sendAll(f.mllpPort, resultMessage('LEA-4', 'lea', CODES.erased, 7.3191)),
      values: await valuesAt(f, 1, 'lea', CODES.erased),
    }
  }),
  'the tombstone of a patient': reading(['ERASED', '"found":[]', '"first":"denied"'], async (f) => {
    const find = async () => (await call(f, 'adler', 'findOwnPatients', { text: 'eva' })).patients
    const answers = await sendAll(f.mllpPort, resultMessage('eva-2', 'eva', CODES.erased, 8.25))
    const found = await find()
    await f.fhir('POST', 'Patient', patientResource('eva'))
    const [{ account }] = await find()
    return { answers, found, afterReturn: await breakGlass(f, account) }
  }),
  // It reads no reference, and only as the patient: a later release may close more to others.
  'erased diagnoses': reading(['["allopurinol","azithromycin"]'], async (f) =>
    clinicalNames((await readChart(f, 'noor', 'noor')).resources),
  ),
  'moved visit': reading(['"wren":[],"rita":[4.75]', '"wren":[4.75],"rita":[]'], async (f) => {
    const values = async () => ({
      wren: await valuesAt(f, 1, 'wren', CODES.moved),
      rita: await valuesAt(f, 1, 'rita', CODES.moved),
    })
    return {
      visits: resourcesOf(await get(f, 1, 'Encounter?patient=rita')),
      moved: await values(),
      answers: await sendAll(f.mllpPort, moveMessage('VISIT-4', 'rita', 'wren')),
      movedBack: await values(),
    }
  }),
  // An application can change only a record that it wrote.
  "an application's record": reading(['PATRPT', '81.5', '[82.5]'], async (f) => {
    const { refreshToken, path } = f.notes.application
    const token = await refresh(f, 1, refreshToken)
    const headers = { authorization: `Bearer ${token.access_token}` }
    const stored = await get(f, 1, path, headers)
    await f.fhir('PUT', path, { ...stored, valueQuantity: { value: 82.5, unit: 'kg' } }, headers)
    return { stored, corrected: await valuesAt(f, 1, token.patient, CODES.application) }
  }),
  'fitted model': reading(['"patients":33', 'sex=male'], async (f) => {
    const status = await call(f, 'lindqvist', 'study_status', { study: 'sugar-model' })
    return pick(status, 'state', 'models')
  }),
  'a model without its youngest patients is refused': reading(
    ['STUDY_MODEL_OVERLAP'],
    async (f) => {
      f.write('older.yaml', f.read('sugar-model.yaml'))
      f.stele.configure('older.yaml', { name: 'older', 'cohort.ageMin': 34 })
      return pick(await runStudy(f, 'older'), 'state', 'code')
    },
  ),
  guardians: reading(['"threshold":2', 'gia'], async (f) => [
    await asPatient(f, 'gia', 'guardian status'),
    await f.as('ana', 'guardian list'),
  ]),
  representative: reading(['"shared":["lithium","warfarin"]'], async (f) => {
    await f.as('ben', 'chart --for mia --reason school --out mia.json')
    return {
      status: await asPatient(f, 'mia', 'representative status'),
      read: clinicalNames(resourcesOf(JSON.parse(f.read('mia.json')))),
      shared: clinicalNames((await readChart(f, 'rao', 'mia')).resources),
    }
  }),
  'emergency choices': reading(['"optedOut":true', '"allergiesRefused":true', '"V"'], async (f) => {
    const choices = {}
    for (const name of Object.keys(EMERGENCY_CHOICES)) {
      if (name === 'unclaimed') continue
      choices[name] = await f.emergency.getEmergencyChoices((await f.person(name)).client)
    }
    return choices
  }),
  'break-glass': reading(['["warfarin"]', '["sertraline","warfarin"]', 'abacavir'], async (f) => {
    const shown = {}
    for (const name of Object.keys(EMERGENCY_CHOICES))
      shown[name] = await breakGlass(f, f.notes.accounts[name])
    return shown
  }),
}
