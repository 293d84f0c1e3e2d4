// A doctor opens a chart, records arrive, and her list and the chart then say what is new.
import { grantConsentEverywhere, listAudit, toHex } from '../../client/index.ts'
import { createClient, createWallet, revokeConsentEverywhere } from '../../client/index.ts'
import { fromHex, listConsents, revokeConsent } from '../../client/index.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { listOpenings, listRecentCharts } from '../../main/sdk/portal.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../helpers/clients/browser.ts'
import { newsSinceNow } from '../helpers/clients/news.ts'
import { eventually } from '../helpers/dev.ts'
import { button, heading, shown } from './records-page.ts'

const LONG = { timeout: 600_000 }
const HOUR_MS = 3_600_000
const DRAWN_MS = Date.now() - 24 * HOUR_MS
const INTERPRETATION = 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation'
const CONFIDENTIALITY = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'
const NUMBER_OID = '2.999.41'
export const NUMBER_SYSTEM = `urn:oid:${NUMBER_OID}`
const NORA = { given: 'Nora', family: 'Quist', birthDate: '1961-02-03', number: 'N-4001' }
const NEWS_MARK = 'New records'

/** A result of `hoursAgo`. `flag` is the laboratory's interpretation, such as `H` or `HH`. */
export const labResult = ({ name, value, unit = 'mmol/L', flag, hoursAgo = 1 }) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: name },
  effectiveDateTime: new Date(Date.now() - hoursAgo * HOUR_MS).toISOString(),
  valueQuantity: { value, unit },
  ...(flag && { interpretation: [{ coding: [{ system: INTERPRETATION, code: flag }] }] }),
})

const letter = (description) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description,
  date: new Date().toISOString(),
  content: [{ attachment: { contentType: 'text/plain', data: btoa('Home today, and well.') } }],
})

function requireStored({ status, text }) {
  if (status >= 300) throw new Error(`${status} ${text}`)
}

/** Stores resources for a patient's account, through its hospital's FHIR API. */
export async function storeFor(net, member, account, ...resources) {
  const subject = { reference: `Patient/${toHex(account)}` }
  const entry = resources.map((resource) => ({
    resource: { ...resource, subject },
    request: { method: 'POST', url: resource.resourceType },
  }))
  const bundle = { resourceType: 'Bundle', type: 'transaction', entry }
  requireStored(await net.fhir(member, 'POST', '', bundle))
}

export const newsCard = (page) => page.locator('.chart-news')

/** Waits for the chart's news, and returns the text of each row that shows. */
export async function newsRows(page) {
  await newsCard(page).waitFor()
  const rows = await newsCard(page).getByRole('listitem').allInnerTexts()
  return rows.map((row) => row.replaceAll(/\s+/g, ' ').trim())
}

/** Goes to My patients, waits until its marks are checked, and says whether a patient has one. */
export async function isMarked(page, name) {
  await goTo(page, '/find')
  await goTo(page, '/patients')
  await button(page, name).waitFor()
  await page.getByText('Checking for new records').waitFor({ state: 'detached' })
  return (await button(page, name).innerText()).includes(NEWS_MARK)
}

/** Runs `open`, and waits until the portal has noted that the reader saw the chart. */
export async function whenSeen(page, open) {
  await Promise.all([page.waitForResponse('**/api/opening_save'), open()])
}

/** Opens a chart from My patients, as a new opening. */
export async function openFromList(page, name) {
  await goTo(page, '/patients')
  await button(page, name).click()
  await page.getByRole('button', { name: 'Open', exact: true }).click()
}

export const closeChart = (page) => button(page, 'Close the chart').click()

/** One potassium of Nora's at City Hospital, as a laboratory sends it. */
function potassiumMessage(id, value, flag, status) {
  const stamp = (ms) => `${new Date(ms).toISOString().replaceAll(/\D/g, '').slice(0, 14)}+0000`
  const drawn = stamp(DRAWN_MS)
  return [
    `MSH|^~\\&|NEWSLAB|CITY|STELE|CITY|${stamp(Date.now())}||ORU^R01|${id}|P|2.5.1`,
    `PID|1||${NORA.number}^^^&${NUMBER_OID}&ISO^MR||Quist^Nora||19610203`,
    `OBR|1||NEWS-1^NEWSLAB|2823-3^Potassium^LN|||${drawn}||||||||||||||||||${status}`,
    `OBX|1|NM|2823-3^Potassium^LN||${value}|mmol/L|3.5-5.1|${flag}|||${status}`,
  ].join('\r')
}

/** Enrols a patient at each of `members` under one wallet. Her number is the same everywhere. */
export async function newPatient(net, members, { given, family, birthDate, number }) {
  const wallet = createWallet({ chain: net.chain.id })
  const ids = []
  for (const member of members) {
    const { index, tagKey } = wallet.addRelation(member)
    const { signer, sealKeys } = wallet.keys(index)
    const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
    const { account } = await enrol(net.institution(member), 'patient', keys)
    wallet.setAccount(index, account)
    ids.push(account)
    const id = toHex(account)
    const identifier = [{ system: NUMBER_SYSTEM, value: number }]
    const name = [{ given: [given], family }]
    const patient = { resourceType: 'Patient', id, identifier, name, birthDate }
    requireStored(await net.fhir(member, 'PUT', `Patient/${id}`, patient))
  }
  const { chain, transport } = net
  return { wallet, ids, client: createClient({ chain, transport, account: wallet.account(0) }) }
}

/** `net` has at least two members. The patient is new, so nobody else's chart changes. */
export async function newsSteps(t, net, openDevice) {
  const name = 'Nora Quist'
  const [nora, reader] = await Promise.all([newPatient(net, [1, 2], NORA), net.person('rao')])
  const [own, elsewhere] = nora.ids
  const choices = { grantee: { account: reader.id }, purposes: ['TREAT'], days: 2 }
  const holder = { name, birthDate: NORA.birthDate }
  await grantConsentEverywhere(nora.client, nora.wallet, choices, { holder })
  const at = { member: 2, portal: net.gateway(2).portal }
  async function signIn() {
    const page = await openDevice(at.portal, DESKTOP)
    await signInAs(page, 'Dr Rao', '/patients')
    return page
  }
  async function send(message) {
    const headers = { 'content-type': 'x-application/hl7-v2+er7' }
    requireStored(await net.fhir(1, 'POST', '$ingest', message, headers))
  }
  const lastInTrail = async () => (await listAudit(nora.client, { limit: 1 })).entries[0].height
  let page = await signIn()
  const open = () => whenSeen(page, () => openFromList(page, name))

  await t.test(
    'a first opening calls nothing new, and nor does a closed record',
    LONG,
    async (t) => {
      t.notOk(await isMarked(page, name))
      await open()
      t.notMatch(await shown(page), /since you/)
      await closeChart(page)
      const security = [{ system: CONFIDENTIALITY, code: 'V' }]
      const closed = {
        ...labResult({ name: 'Withheld', value: 1, flag: 'HH' }),
        meta: { security },
      }
      await storeFor(net, 1, own, closed)
      t.notOk(await isMarked(page, name))
      await open()
      await see(page, 'Nothing is new since you last opened this chart')
      await checkScreen(t, page, 'news-nothing')
      await closeChart(page)
    },
  )

  await t.test('news of two hospitals shows on another device, flagged first', LONG, async (t) => {
    await send(potassiumMessage('NEWS-A', 6.8, 'HH', 'F'))
    const normal = [2, 3, 4, 5].map((hoursAgo) => labResult({ name: 'Urea', value: 5, hoursAgo }))
    const sodium = labResult({ name: 'Sodium', value: 131, flag: 'L', hoursAgo: 6 })
    await storeFor(net, 2, elsewhere, letter('Discharge letter'), sodium, ...normal)
    await handOn(page)
    page = await signIn()
    const before = await lastInTrail()
    t.ok(await isMarked(page, name))
    t.notMatch(page.sent.join(), /tx_send|chart_entries/, 'marking sends and reads nothing')
    t.equal(await lastInTrail(), before, 'and leaves no entry')
    await checkScreen(t, page, 'news-list')

    await open()
    const rows = await newsRows(page)
    t.match(rows, [
      /^Potassium 6\.8 mmol\/L.*Critical.*20\d\d.*City Hospital/,
      /^Sodium 131 mmol\/L.*Low.*Lakeside/,
      /^Discharge letter/,
    ])
    t.equal(rows.length, 5)
    t.match(await newsCard(page).innerText(), '8 records since', 'with the report, but no message')
    await checkScreen(t, page, 'news-chart')
    // A sample person stays signed in over a reload.
    await whenSeen(page, () => page.reload())
    t.strictSame(await newsRows(page), rows, 'a reload keeps the news')
    await button(newsCard(page), 'Show 3 more').click()
    await button(newsCard(page), 'Discharge letter').click()
    await see(page, 'Home today, and well.')
    t.notOk(await isMarked(page, name), 'and the mark is gone')
    t.match(await listRecentCharts(reader.client, at), [
      { name, status: 'none', accounts: [{ source: { member: 1 } }, { source: { member: 2 } }] },
    ])
  })

  await t.test('a resent message is no news, and a correction is', LONG, async (t) => {
    await send(potassiumMessage('NEWS-B', 6.8, 'HH', 'F'))
    t.notOk(await isMarked(page, name))
    await send(potassiumMessage('NEWS-C', 5.8, 'H', 'C'))
    t.ok(await isMarked(page, name))
    // The chart is still open, and has learnt of the change.
    await goTo(page, '/patients/chart')
    await see(page, 'This chart has changed')
    t.equal(await page.getByText('Nothing is new').count(), 0)
    await goTo(page, '/patients')
    await whenSeen(page, () => button(page, name).click())
    const rows = await newsRows(page)
    t.match(rows[0], /^Potassium 5\.8 mmol\/L.*Corrected/)
    t.notMatch(rows.join(), /Sodium/)
    await closeChart(page)
  })

  await t.test(
    'a patch of labels is no news, and a message without records is',
    LONG,
    async (t) => {
      const subject = { reference: `Patient/${toHex(own)}` }
      const result = { ...labResult({ name: 'Chloride', value: 100 }), subject }
      const { json } = await net.fhir(1, 'POST', 'Observation', result)
      const statusAfter = async (change) => {
        const status = await newsSinceNow(net.institution(1).client, own)
        await change()
        return status()
      }
      const patch = (path, value) => async () => {
        const headers = { 'content-type': 'application/json-patch+json' }
        const operations = [{ op: 'add', path, value }]
        requireStored(await net.fhir(1, 'PATCH', `Observation/${json.id}`, operations, headers))
      }
      const restricted = [{ system: CONFIDENTIALITY, code: 'R' }]
      t.equal(await statusAfter(patch('/meta/security', restricted)), 'none')
      t.equal(await statusAfter(patch('/valueQuantity/value', 101)), 'news')

      const [header, pid] = potassiumMessage('NEWS-D').split('\r')
      const referral = [header.replace('ORU^R01', 'ZZZ^Z01'), pid, 'NTE|1||Please call us.']
      t.equal(await statusAfter(() => send(referral.join('\r'))), 'news')
      await open()
      t.match(await newsRows(page), [/HL7 v2 message/])
      await closeChart(page)
    },
  )

  await t.test('a silent gateway is not taken for a lack of news', LONG, async (t) => {
    await storeFor(net, 1, own, labResult({ name: 'Lactate', value: 7, flag: 'HH' }))
    const before = await listOpenings(reader.client, at)
    await page.route('**/api/opening_list', (route) => route.abort())
    await isMarked(page, name)
    await see(page, 'We could not check for new records')
    await checkScreen(t, page, 'news-list-unknown')
    await openFromList(page, name)
    await see(page, 'We could not check what is new')
    await heading(page, 'Allergies').waitFor()
    t.strictSame(await listOpenings(reader.client, at), before, 'nothing counts as seen')
    await page.unroute('**/api/opening_list')
    await whenSeen(page, () => button(page, 'Refresh').click())
    t.match(await newsRows(page), [/^Lactate 7/])
  })

  await t.test('a chart that closes is no longer among the recent ones', LONG, async (t) => {
    t.match(await listRecentCharts(reader.client, at), [{ name }])
    const [atCity] = await listConsents(nora.client)
    await revokeConsent(nora.client, fromHex(atCity.id))
    t.strictSame(await listRecentCharts(reader.client, at), [], 'the name may be that of City')
    await revokeConsentEverywhere(nora.client, nora.wallet, { grantee: { account: reader.id } })
    await eventually(async () => (await newsCard(page).count()) === 0, Boolean)
    t.strictSame(await listRecentCharts(reader.client, at), [])
    await handOn(page)
  })
}
