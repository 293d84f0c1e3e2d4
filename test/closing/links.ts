// A result cites its visit by number. Once the visit is closed, no link gives its word or its id.
import * as stele from '../../client/index.ts'
import { settled } from '../helpers/time/settled.ts'
import { ORDINARY_CONSENT } from './closings.ts'

const SECRET = 'Moonwort'
const CONTROL = 'Sneezewort'

/** Each may return the headers with which hospital 2 reads afterwards. */
const CLOSINGS = {
  async erased(_scene, { client }, visit) {
    await stele.eraseRecords(client, [stele.fromHex(visit)])
  },
  async withdrawn(scene, _patient, visit) {
    await scene.ok(1, 'DELETE', `Encounter/${visit}`)
  },
  async refused(_scene, { client, tags }) {
    const rule = { effect: 'deny', types: ['Encounter'] }
    await stele.setDirective(client, stele.compileDirective(rule, tags, Date.now()))
  },
  'outside the scopes': ({ system }) => system.signIn('system/Patient.rs system/Observation.rs'),
}

/** Checks at once that the link has ended, and returns that check. */
async function play(t, scene, close) {
  const patient = await scene.enrolPatient()
  await stele.grantConsent(patient.client, ORDINARY_CONSENT, patient.tags)
  const subject = { reference: `Patient/${patient.id}` }
  const identifier = { system: 'urn:oid:2.999.176', value: 'V1' }
  const create = async (resourceType, more) =>
    (await scene.ok(1, 'POST', resourceType, { resourceType, subject, ...more })).json.id
  const result = await create('Observation', {
    status: 'final',
    code: { text: CONTROL },
    encounter: { identifier },
  })
  const visit = await create('Encounter', {
    identifier: [identifier],
    status: 'finished',
    class: { code: 'AMB' },
    type: [{ text: SECRET }],
  })
  const results = `Observation?patient=${patient.id}`
  const reads = [
    `Observation/${result}`,
    `Observation/${result}/_history`,
    `${results}&_include=Observation:encounter`,
    `Patient/${patient.id}/$everything`,
  ]
  const searches = [
    `Observation?encounter=${visit}`,
    `${results}&encounter=${visit}`,
    `${results}&encounter.type:text=${SECRET}`,
    `Encounter?_id=${visit}&_revinclude=Observation:encounter`,
  ]
  const get = (paths, headers) =>
    Array.fromAsync(paths, (path) => scene.net.fhir(2, 'GET', path, undefined, headers))

  for (const { text } of await get([...reads, ...searches]))
    t.match(text, `"reference":"Encounter/${visit}"`)
  const headers = await close(scene, patient, visit)
  async function hasEnded(t) {
    for (const { text } of await get(reads, headers)) {
      t.match(text, CONTROL)
      t.notMatch(text, new RegExp(`${SECRET}|${visit}|resolved-reference`))
    }
    for (const { status, text } of await get(searches, headers)) {
      t.ok(status === 200 || (headers && status === 403))
      t.notMatch(text, CONTROL)
    }
  }
  await hasEnded(t)
  return hasEnded
}

export const testClosedLinks = (t, scene) =>
  t.test('a link by identifier ends when its visit closes', { timeout: 0 }, async (t) => {
    t.jobs = Object.keys(CLOSINGS).length
    const checks = new Map()
    await Promise.all(
      Object.entries(CLOSINGS).map(([title, close]) =>
        t.test(title, { timeout: 0 }, async (t) => checks.set(title, await play(t, scene, close))),
      ),
    )
    await settled()
    for (const [title, check] of checks) t.test(`${title}, and settled`, { timeout: 0 }, check)
  })
