// Ben's chart grows long. It then opens by its summary, and loads the rest on request.
import { readFileSync } from 'node:fs'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { emergencyCardText } from '../../client/emergency/index.ts'
import { grantConsentEverywhere, listAudit, sendAndWait } from '../../client/index.ts'
import { revokeConsentEverywhere, toHex } from '../../client/index.ts'
import {
  checkLayout,
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  PHONE,
  see,
  signInAs,
} from '../helpers/clients/browser.ts'
import { bySize } from '../helpers/runner/size.ts'
import { labResult, newsCard, newsRows, whenSeen } from './news-steps.ts'
import { button, card, heading, shown, tab } from './records-page.ts'

const LONG = { timeout: 600_000 }
/** A page has 100 records, so from 51 days on, each test and the doses have a second page. */
const DAYS = { small: 5, large: bySize({ usual: 55, full: 550 }) }
/** How the portal counts the whole chart, with Ben's other records and his appointments. */
export const WHOLE_COUNT = bySize({ usual: /^5\d\d records$/, full: /^3\d{3} records$/ })
const DOSES_A_DAY = 2
const TESTS = [
  ['2951-2', 'Sodium'],
  ['2075-0', 'Chloride'],
]
const RECORDS_A_DAY = 2 * TESTS.length + DOSES_A_DAY
/** The most that a node names as news. test/node/charts/news-limit.test.ts has that limit. */
const NEWS_LISTED = 1000
export const LETTER = 'Letter on the pacemaker'

const timeOf = (day, hour) => new Date(Date.UTC(2024, 11, 31 - day, hour)).toISOString()
const sequence = (from, to) => Array.from({ length: to - from }, (_, at) => from + at)

/** The results and doses of one day. Days count backwards, so more of them change no current line. */
function recordsOfDay(day) {
  const results = TESTS.flatMap(([code, display]) =>
    [8, 20].map((hour) => ({
      resourceType: 'Observation',
      id: `long-${code}-${day}-${hour}`,
      status: 'final',
      code: { coding: [{ system: 'http://loinc.org', code, display }] },
      effectiveDateTime: timeOf(day, hour),
      valueQuantity: { value: 100 + (day % 9), unit: 'mmol/L' },
    })),
  )
  const doses = sequence(0, DOSES_A_DAY).map((at) => ({
    resourceType: 'MedicationAdministration',
    id: `long-dose-${day}-${at}`,
    status: 'completed',
    medicationCodeableConcept: { text: 'Furosemide' },
    effectiveDateTime: timeOf(day, 9 + at),
  }))
  return [...results, ...doses]
}

const LASTING = [
  {
    resourceType: 'MedicationRequest',
    id: 'long-order',
    status: 'active',
    intent: 'order',
    authoredOn: timeOf(400, 0),
    medicationCodeableConcept: { text: 'Furosemide' },
  },
  { resourceType: 'AllergyIntolerance', id: 'long-allergy', code: { text: 'Latex' } },
  {
    resourceType: 'Encounter',
    id: 'long-visit',
    status: 'finished',
    class: { code: 'AMB' },
    type: [{ text: 'Pacemaker check' }],
    period: { start: timeOf(200, 8), end: timeOf(200, 9) },
  },
  {
    resourceType: 'Binary',
    id: 'long-file',
    contentType: 'text/plain',
    data: btoa('The battery is good.'),
  },
  {
    resourceType: 'DocumentReference',
    id: 'long-letter',
    status: 'current',
    description: LETTER,
    date: timeOf(190, 8),
    context: { encounter: [{ reference: 'Encounter/long-visit' }] },
    content: [{ attachment: { contentType: 'text/plain', url: 'Binary/long-file' } }],
  },
]

/** One coming appointment was booked before more than a page of others. */
const bookings = (patient) =>
  sequence(0, 120).map((at) => ({
    resourceType: 'Appointment',
    id: `booking-${at}`,
    status: at === 0 ? 'booked' : 'fulfilled',
    description: at === 0 ? 'Battery change' : 'Dressing',
    created: timeOf(at === 0 ? 700 : at, 8),
    start: at === 0 ? new Date(Date.now() + 9 * 86_400_000).toISOString() : timeOf(at, 9),
    participant: [{ actor: { reference: `Patient/${toHex(patient)}` }, status: 'accepted' }],
  }))

/** Counts the bytes that a page gets from nodes, and can hold back or alter its reads of records. */
async function watchTraffic(page) {
  const traffic = {
    bytes: 0,
    levelBytes: 0,
    held: undefined,
    isBroken: false,
    heldEnd: undefined,
    onEnd: undefined,
    lacksKeeper: false,
    /** The nodes claim that so many more records are new. */
    moreNews: 0,
  }
  const hold = () => (traffic.held = Promise.withResolvers())
  page.on('response', async (response) => {
    if (response.request().resourceType() === 'fetch')
      traffic.bytes += Number(response.headers()['content-length'] ?? 0)
  })
  await page.routeWebSocket(/\/ws$/, (socket) => {
    let isReading = false
    const server = socket.connectToServer()
    socket.onMessage(async (frame) => {
      if (frame.includes('"chart_ordinary"')) traffic.levelBytes += frame.length
      const isRead = frame.includes('"chart_entries"')
      if (isRead) await traffic.held?.promise
      // A reading asks for its next volume, or after the named records for what has changed meanwhile.
      if (isReading && frame.includes('"volume_next"')) {
        isReading = false
        traffic.onEnd?.()
        await traffic.heldEnd?.promise
      }
      isReading ||= frame.includes('"volume_records"') || (traffic.lacksKeeper && isRead)
      const sent = traffic.lacksKeeper ? frame.replace('"keeper_ask"', '"keeper_none"') : frame
      server.send(isRead && traffic.isBroken ? sent.replace('chart_entries', 'chart_none') : sent)
    })
    server.onMessage((frame) => {
      traffic.bytes += frame.length
      const raise = (count) => Number(count) + traffic.moreNews
      socket.send(frame.includes('"isCountCut"') ? frame.replace(/(?<="count":)\d+/, raise) : frame)
    })
  })
  await page.reload()
  return Object.assign(traffic, { hold })
}

/** The heading and the current lines, without the counts of their records. */
async function currentLines(page) {
  const texts = await page.locator('.patient, .summary section').allInnerTexts()
  return texts.map((text) =>
    text
      .replaceAll(/(?:; )?\d+ records/g, '')
      .replaceAll(/\s+/g, ' ')
      .trim(),
  )
}

export async function longChartSteps(t, scene) {
  const { net, ben, rao, store, openDevice } = scene
  const grantee = { account: rao.id }
  const holder = { name: 'Ben Okafor' }
  const share = () =>
    grantConsentEverywhere(
      ben.client,
      ben.wallet,
      { grantee, purposes: ['TREAT'], days: 2, confidentialityMax: 'V' },
      { holder },
    )
  const topHeight = async () => (await listAudit(ben.client, { limit: 1 })).entries[0]?.height ?? 0
  async function measure(traffic, work) {
    const before = { height: await topHeight(), bytes: traffic.bytes }
    await work()
    const { entries } = await listAudit(ben.client, { limit: 50 })
    const decisions = entries.filter(({ height }) => height > before.height).length
    return { bytes: traffic.bytes - before.bytes, decisions }
  }

  const doctor = await openDevice(net.gateway(2).portal, DESKTOP)
  const traffic = await watchTraffic(doctor)
  await signInAs(doctor, 'Dr Rao')
  const isShort = () => doctor.getByText('each line’s history load').isVisible()
  async function openChart() {
    if (await button(doctor, 'Close the chart').isVisible())
      await button(doctor, 'Close the chart').click()
    await goTo(doctor, '/find')
    await goTo(doctor, '/patients')
    await button(doctor, 'Ben Okafor').click()
    return measure(traffic, async () => {
      const open = doctor.getByRole('button', { name: 'Open', exact: true })
      await whenSeen(doctor, () => open.click())
      await button(doctor.locator('.summary'), /^Sodium/).waitFor()
    })
  }
  /** A keeper that has not read the chart yet may answer too late, and the chart then comes whole. */
  async function openShort() {
    for (let attempt = 0; attempt < 10; attempt++) {
      const cost = await openChart()
      if (await isShort()) return cost
    }
    throw new Error('the chart never opened by its summary')
  }
  const loaded = () => doctor.waitForFunction(() => !document.querySelector('.loading'))
  const setVolumeBytes = (volumeBytes) =>
    sendAndWait(net.institution(1).client, {
      contract: 'charts',
      call: 'advanceIndex',
      args: { subject: ben.id, volumeBytes },
    })
  /** The bytes of Home's questions about levels, on one visit. Each record's answer is one bit. */
  async function measureHome() {
    // Under an older sharing, the check for left-out documents may load the whole chart.
    await revokeConsentEverywhere(ben.client, ben.wallet, { grantee })
    await share()
    const page = await openDevice(net.gateway(1).portal, PHONE)
    const own = await watchTraffic(page)
    await whenSeen(page, () => signInAs(page, 'Ben Okafor'))
    await see(page, /Latex/)
    await page.waitForFunction(() => !document.querySelector('.loading'))
    const bytes = own.levelBytes
    t.notMatch(await shown(page), /could not check/)
    await page.context().close()
    return bytes
  }
  let lines
  let smallHome

  await t.test('the first screen costs no more when the chart is long', LONG, async (t) => {
    // A chart counts as long once it has a second volume.
    await setVolumeBytes(4096)
    await share()
    await store(ben.id, ...LASTING, ...sequence(0, DAYS.small).flatMap(recordsOfDay))
    smallHome = await measureHome()
    const small = await openShort()
    await setVolumeBytes(256 * 1024)
    await store(ben.id, ...sequence(DAYS.small, DAYS.large).flatMap(recordsOfDay))
    traffic.moreNews = 1200
    await openChart()
    const added = RECORDS_A_DAY * (DAYS.large - DAYS.small)
    const listed = Math.min(added, NEWS_LISTED)
    const counts = [listed, added - listed + traffic.moreNews].map((n) => n.toLocaleString('en'))
    traffic.moreNews = 0
    t.match(
      await newsCard(doctor).innerText(),
      new RegExp(`\\b${counts[0]} records since[^]*\\b${counts[1]} more arrived before`),
    )
    await checkScreen(t, doctor, 'long-news')

    // The summary has no need of an old result, so only its arrival brings it to the screen.
    const late = labResult({ name: 'Sodium', value: 1, flag: 'LL' })
    const [{ code }] = recordsOfDay(0)
    await openShort()
    await store(ben.id, { ...late, id: 'late-result', code, effectiveDateTime: timeOf(300, 3) })
    await openChart()
    t.ok(await isShort(), 'news needs no whole chart')
    t.match(await newsRows(doctor), [/^Sodium 1 mmol\/L.*Critical/])
    await tab(doctor, 'Documents')
    await button(doctor, LETTER).waitFor()
    t.match(await newsRows(doctor), [/^Sodium 1 /], 'and stays when more is loaded')

    const large = await openShort()
    t.comment(JSON.stringify({ small, large }))
    t.ok(large.bytes <= 2 * small.bytes, `${large.bytes} bytes against ${small.bytes}`)
    t.ok(large.decisions <= 2 * small.decisions, `${large.decisions} decisions`)
    lines = await currentLines(doctor)
    t.match(lines.join(), /Latex[^]*Furosemide[^]*Sodium/)
    t.notMatch(await shown(doctor), /\d+ records/, 'nothing is counted from a part')
    await checkScreen(t, doctor, 'long-summary')
  })

  await t.test('tabs, a trend and a history load a page at a time', LONG, async (t) => {
    const since = doctor.getByText(/^Complete from/).first()
    await tab(doctor, 'Results')
    await since.waitFor()
    t.match(
      await button(doctor, /^Potassium/)
        .locator('../..')
        .innerText(),
      'last done',
    )
    const graph = card(doctor, 'Sodium over time')
    async function points() {
      await loaded()
      const table = graph.locator('figure details')
      if ((await table.getAttribute('open')) === null) await table.locator('summary').click()
      await graph.locator('tbody tr').first().waitFor()
      return graph.locator('tbody tr').count()
    }
    await doctor.getByTitle('Sodium over time').click()
    await graph
      .getByText('Complete from Nov 12')
      .or(graph.getByText(/from 12 Nov/))
      .waitFor()
    t.equal(await points(), 100, 'a trend loads its own test')
    await checkScreen(t, doctor, 'long-results')

    await tab(doctor, 'All records')
    await since.waitFor()
    const first = await since.innerText()
    await button(doctor, 'Load earlier records').click()
    await doctor.getByText(first).waitFor({ state: 'hidden' })
    t.match(await doctor.evaluate(() => document.activeElement.textContent), 'Load earlier')
    t.notMatch(await shown(doctor), /\d+ records|Potassium/, 'older records would leave a hole')
    await checkScreen(t, doctor, 'long-all')

    await tab(doctor, 'Summary')
    await button(doctor, /^Furosemide/)
      .first()
      .click()
    await since.waitFor()
    t.match(await shown(doctor), /Complete from[^]*Others may lie between[^]*Furosemide/)
    await checkScreen(t, doctor, 'long-history')
    await doctor.goBack()

    await tab(doctor, 'Documents')
    await button(doctor, LETTER).click()
    await see(doctor, 'The battery is good.')
    await doctor.goBack()
    await tab(doctor, 'Summary')
    t.strictSame(await currentLines(doctor), lines)
  })

  await t.test('the patient reads it in the same way, on a phone', LONG, async (t) => {
    const page = await openDevice(net.gateway(1).portal, PHONE)
    await signInAs(page, 'Ben Okafor')
    await see(page, 'Latex')
    t.match(await shown(page), /Allergies: [^\n]*Latex[^]*Furosemide/)
    await checkScreen(t, page, 'long-home')

    await goTo(page, '/activity')
    const visit = page
      .getByRole('listitem')
      .filter({ hasText: /Rao.* for treatment/ })
      .first()
    const [, requests] = / read \d+ records[^]*?(\d+) requests/.exec(await visit.innerText())
    t.ok(
      Number(requests) >= 8,
      `two openings and their pages are one visit of ${requests} requests`,
    )
    t.notMatch(await shown(page), 'No record matched')

    await goTo(page, '/records')
    await see(page, 'This chart is long')
    await checkLayout(t, page, 'long-own')
    await tab(page, 'All records')
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      button(page, 'Download all records').click(),
    ])
    const { entry } = JSON.parse(readFileSync(await saved.path(), 'utf8'))
    t.equal(
      entry.filter(({ resource }) => resource.id?.startsWith('long-')).length,
      RECORDS_A_DAY * DAYS.large + LASTING.length,
    )
    await handOn(page)
  })

  await t.test('finding reads the whole chart, which can stop, fail and go on', LONG, async (t) => {
    traffic.hold()
    await doctor.getByLabel('Find in these records').fill('chloride')
    await see(doctor, 'Loading the whole chart')
    await button(doctor, 'Stop loading').click()
    traffic.held.resolve()
    await see(doctor, 'Nothing has been searched yet')
    t.notMatch(await shown(doctor), /No records match|\d+ records/)
    await checkScreen(t, doctor, 'long-stopped')

    traffic.isBroken = true
    await button(doctor, 'Load the whole chart').click()
    await doctor.getByRole('alert').waitFor()
    await checkScreen(t, doctor, 'long-failed')
    traffic.isBroken = false
    const whole = await measure(traffic, async () => {
      await button(doctor, 'Try again').click()
      await card(doctor, 'Test results')
        .getByText(`of ${2 * DAYS.large} records`)
        .waitFor()
    })
    t.comment(JSON.stringify({ whole }))
    await tab(doctor, 'Summary')
    t.strictSame(await currentLines(doctor), lines, 'the whole chart has the same lines')
  })

  await t.test('a visit loads its own records', LONG, async (t) => {
    await openShort()
    await tab(doctor, 'Visits')
    await button(doctor, 'Pacemaker check').click()
    await button(doctor, LETTER).waitFor()
    await button(doctor, LETTER).click()
    await see(doctor, 'The battery is good.')
    await doctor.goBack()
    await doctor.goBack()
    t.notMatch(await button(doctor, 'Pacemaker check').innerText(), 'records')
  })

  await t.test('the summary prints at once, and a list only when it is whole', LONG, async (t) => {
    await doctor.evaluate(() => {
      window.print = () => {
        window.printed = document.querySelector('main').innerText
        dispatchEvent(new Event('afterprint'))
      }
    })
    async function print() {
      await doctor.evaluate(() => delete window.printed)
      await button(doctor, 'Print').click()
      return (await doctor.waitForFunction(() => window.printed)).jsonValue()
    }
    await tab(doctor, 'Summary')
    t.match(await print(), 'This chart is long')
    await tab(doctor, 'Visits')
    t.match(await print(), /Pacemaker check[^]*2 records/)
  })

  async function breakGlass() {
    await button(doctor, 'Close the chart').click()
    await goTo(doctor, '/break-glass')
    const text = emergencyCardText({ chain: net.chain.id, accounts: [ben.id] })
    await doctor.getByLabel('Text of the card').fill(text)
    await doctor.getByLabel('Why is this an emergency?').fill('found unconscious')
    await button(doctor, 'Continue').click()
    await button(doctor, 'Open the summary').click()
  }

  await t.test('the emergency summary stays until the full chart has opened', LONG, async (t) => {
    await breakGlass()
    await button(doctor, 'Open the full chart').click()
    await loaded()
    const atEnd = new Promise((resolve) => (traffic.onEnd = resolve))
    Object.assign(traffic, { lacksKeeper: true, heldEnd: Promise.withResolvers() })
    await button(doctor.getByRole('dialog'), 'Open the full chart').click()
    await atEnd
    const meanwhile = await shown(doctor)
    traffic.lacksKeeper = false
    traffic.heldEnd.resolve()
    t.match(meanwhile, /Allergies: [^\n]*Latex/)
    t.notMatch(meanwhile, 'Still loading')
    await button(doctor, /^Sodium/).waitFor()
  })

  await t.test('break-glass opens it in parts too', LONG, async (t) => {
    await breakGlass()
    await button(doctor, /^Sodium/).waitFor()
    t.ok(await isShort())
    await checkScreen(t, doctor, 'long-emergency')
    await tab(doctor, 'Results')
    await see(doctor, /^Complete from/)
  })

  await t.test('Home asks for no more levels when the chart is long', LONG, async (t) => {
    const largeHome = await measureHome()
    t.comment(JSON.stringify({ smallHome, largeHome }))
    t.ok(largeHome > 0, 'it asks the ledger')
    t.ok(largeHome <= 1.5 * smallHome, `${largeHome} bytes against ${smallHome}`)
  })

  await t.test('a load does not outlast the consent', LONG, async (t) => {
    await openShort()
    traffic.hold()
    await button(doctor, 'Load the whole chart').first().click()
    await see(doctor, 'Loading the whole chart')
    await revokeConsentEverywhere(ben.client, ben.wallet, { grantee })
    await heading(doctor, 'Your access has ended').waitFor()
    traffic.held.resolve()
    await checkLayout(t, doctor, 'long-ended')
    t.notMatch(await shown(doctor), /Latex|Sodium/)
    await share()
  })

  await t.test('without its custodian, the chart comes whole and is the same', LONG, async (t) => {
    const { custodians } = net.network
    await custodians[0].stop()
    try {
      await openChart()
      t.notOk(await isShort())
      t.strictSame(await currentLines(doctor), lines)

      traffic.heldEnd = Promise.withResolvers()
      await breakGlass()
      await see(doctor, 'Loading the rest of this chart')
      await button(doctor, /^Furosemide/)
        .first()
        .waitFor()
      t.match(await shown(doctor), /Allergies: [^\n]*Latex[^]*Still loading/, 'also in break-glass')
      await checkScreen(t, doctor, 'long-emergency-loading')
      traffic.heldEnd.resolve()
      await button(doctor, /^Sodium/).waitFor()
      t.notMatch(await shown(doctor), 'Still loading')
    } finally {
      custodians[0] = await startCustodian(net.folderOf(1), undefined, net.launch)
    }
    await openShort()
  })

  await t.test('the first visits have an appointment that was booked long ago', LONG, async (t) => {
    await store(ben.id, ...bookings(ben.id))
    // After this opening they are no news, which would load them all.
    await openShort()
    await openShort()
    await tab(doctor, 'Visits')
    await see(doctor, /^Complete from/)
    t.match(await doctor.locator('.timeline li').first().innerText(), 'Battery change')
    t.strictSame(doctor.faults, [])
    await doctor.context().close()
  })
}
