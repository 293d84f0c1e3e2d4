// A closed record causes no e-mail for anybody who may not read it.
//
// Each case has its own patient at hospital 1, and a representative at hospital 2. The gateway there
// is down while the record arrives and is closed, so only a check at the time of sending can pass.
import { appointRepresentative } from '../../client/actions/family/guardians.ts'
import { dismissRepresentative } from '../../client/actions/family/guardians.ts'
import * as stele from '../../client/index.ts'
import * as sdk from '../../client/portal/index.ts'
import { NewsBacklog } from '../../gateway/mail/news-backlog.ts'
import { NewsFollower } from '../../gateway/mail/news-follower.ts'
import { readStoredChart } from '../../institution/charts/stored-chart.ts'
import { typed } from '../../institution/charts/tagged-chart.ts'
import { sendLabels } from '../../institution/writes/close-entries.ts'
import { flagsOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { mailGateway } from '../gateway/mail-scene.ts'
import { testDirectory } from '../helpers/directory.ts'
import { eventually } from '../helpers/dev.ts'
import { enrolPatient } from '../helpers/scenes/gateway-patient.ts'
import { settled } from '../helpers/time/settled.ts'
import { refuse } from './closings.ts'
import { RESTRICTED } from './facts.ts'

const SECRET = 'Adderstongue'
const NEWS = 'There is something new in the portal'
const PREFERENCES = { language: 'en', portal: 1 }
const PATCH = { 'content-type': 'application/json-patch+json' }

const raiseByPatch = (scene, { record }) =>
  scene.ok(1, 'PATCH', record, [{ op: 'add', path: '/meta/security', value: [RESTRICTED] }], PATCH)

/** Raises the level of her one Observation on the ledger, which makes no new version. */
async function relabel({ net }, { subject, tags }) {
  const chart = await readStoredChart(net.institution(1), subject)
  const {
    record,
    packed: [entry],
  } = chart.byTag(tags.tagOf(typed('Observation')))
  const labels = { ...decodeFlags(flagsOf(entry)), tags: tagsOf(entry), kinds: entry.labels.kinds }
  await sendLabels(net.institution(1), chart, [{ ...labels, record, confidentiality: 'R' }])
}

/** `close` runs after the record has arrived. Only the cases with `isTold` may cause an e-mail. */
const CASES = {
  'it stays open': { isTold: true },
  'it is within his level': { level: 'N', isTold: true },
  'it is restricted, and he may read everything': { security: [RESTRICTED], isTold: true },
  'it is above his level': { level: 'N', security: [RESTRICTED] },
  'it is raised above his level': { level: 'N', close: raiseByPatch },
  'it is withdrawn': { close: (scene, { record }) => scene.ok(1, 'DELETE', record) },
  'it is erased': {
    close: (_scene, { patient, record }) =>
      stele.eraseRecords(patient.client, [stele.fromHex(record.split('/')[1])]),
  },
  'the chart is erased': { close: (_scene, { patient }) => stele.erasePatient(patient.client) },
  'she refuses him': {
    close: (_scene, { patient, helper }) =>
      refuse(patient, { actors: [{ account: helper.subject }] }),
  },
  'his appointment has ended': {
    close: (_scene, { patient, helper }) =>
      dismissRepresentative(patient.client, { representative: helper.subject }),
  },
  'his account is locked': {
    close: ({ net }, { helper }) =>
      stele.sendAndWait(net.institution(2).client, {
        contract: 'identity',
        call: 'suspend',
        args: { account: helper.subject },
      }),
  },
}

const portalOf = ({ net }, member) => ({ member, portal: net.gateway(member).portal })

async function messagesTo(scene, { member, address }) {
  const outbox = await sdk.listOutbox(portalOf(scene, member))
  return outbox.filter(({ to }) => to === address)
}

const newsTo = async (scene, person) =>
  (await messagesTo(scene, person)).filter(({ subject }) => subject === NEWS)

async function askForNews(scene, member, person) {
  const address = `${person.id.slice(0, 16)}@mail.example`
  const account = { ...person, member, address, at: portalOf(scene, member) }
  await sdk.requestMailCode(account, address, PREFERENCES)
  const [{ text }] = await eventually(
    () => messagesTo(scene, account),
    (all) => all.length > 0,
  )
  await sdk.confirmMailCode(account, /\d{8}/.exec(text)[0])
  await sdk.setMailNews(account, true)
  return account
}

async function write(scene, { id }, security) {
  const { json } = await scene.ok(1, 'POST', 'Observation', {
    resourceType: 'Observation',
    ...(security && { meta: { security } }),
    status: 'final',
    code: { text: SECRET },
    subject: { reference: `Patient/${id}` },
  })
  return `Observation/${json.id}`
}

async function prepare(scene, [title, plan]) {
  const patient = await enrolPatient(scene.net, 1, null)
  const helper = await askForNews(scene, 2, await enrolPatient(scene.net, 2, null))
  await appointRepresentative(patient.client, { representative: helper.subject, level: plan.level })
  return { title, ...plan, patient, helper }
}

/** A gateway that is far behind reads the blocks in steps, and copes if they are pruned. */
async function catchUpFromFar(t, scene, patient) {
  const { client } = scene.net.institution(1)
  const first = await client.callSigned('custody_changed', { after: 0, until: 1 })
  t.strictSame(first, { subjects: [], height: 1 })
  for (const isPruned of [false, true]) {
    const callSigned = async (method, ...rest) => {
      const answer = await client.callSigned(method, ...rest)
      return isPruned && method === 'custody_changed' ? { ...answer, subjects: null } : answer
    }
    const institution = { member: 1, client: { ...client, callSigned } }
    const { context, choices, setAddress } = mailGateway(t, testDirectory(t), {
      parts: { institution },
    })
    await (await context.store('mail-news-place', { patientsOf: 'none' })).put('height', 1)
    await setAddress(patient.id, patient.address)
    await choices.setNews({ account: patient.id }, true)
    await context.service(NewsFollower).catchUp()
    t.strictSame(await context.service(NewsBacklog).listDue(), [`${patient.id} ${patient.id}`])
  }
}

export function testClosedMail(t, scene) {
  return t.test('a closed record causes no e-mail', { timeout: 900_000 }, async (t) => {
    const { net } = scene
    const cases = await Promise.all(Object.entries(CASES).map((each) => prepare(scene, each)))
    const newcomer = await enrolPatient(net, 1, null)
    await write(scene, newcomer)
    await settled()
    const patient = await askForNews(scene, 1, newcomer)

    await net.gateway(2).child.stopService()
    await Promise.all(
      cases.map(async (each) => {
        const record = await write(scene, each.patient, each.security)
        await each.close?.(scene, { ...each, record })
      }),
    )
    await relabel(scene, newcomer)
    await net.reopenGateway(2)
    await settled()
    for (const { title, helper, isTold } of cases)
      t.equal((await newsTo(scene, helper)).length, isTold ? 1 : 0, title)
    t.strictSame(await newsTo(scene, patient), [], 'a relabelling is no news for the patient')

    const limited = cases.find(({ title }) => title === 'it is above his level')
    await Promise.all([patient, limited.patient, cases[0].patient].map((her) => write(scene, her)))
    await settled()
    t.equal((await newsTo(scene, limited.helper)).length, 1, 'a closed record used up no day')
    t.equal((await newsTo(scene, cases[0].helper)).length, 1, 'nobody gets two in a day')
    const body =
      'It is for you, or for someone you act for. Sign in to see it. You can turn these messages off under Account.'
    t.strictSame(
      (await newsTo(scene, patient)).map(({ text }) => text),
      [`${NEWS}.\n\n${body}\n\n${patient.at.portal}\n`],
      'her message has only the fixed words',
    )
    await catchUpFromFar(t, scene, patient)
  })
}
