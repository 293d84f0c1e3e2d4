// A patient's Home on a phone: what is new, her appointment, her messages, and an emergency's notice.
import { DAY_MS } from '../../../primitives/time.ts'
import { checkIn, goTo, PHONE, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { newId, noticeOf, openedChart, patient, RAO, recordOf, withNotices } from './people.ts'
import { entryOf, withTrail } from './trail-and-copy.ts'

const ROSA = patient('Rosa Imhof')
const MARKUP = '<img src=x onerror=alert(1)>'
const SENSITIVE = /HIV|VIH|sertraline|methadone|viral load|overdose|Tablet Q/i
const dayIn = (days) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10)

const WORDS = {
  en: {
    news: 'New since your last visit',
    potassium: /^Potassium.*6\.8 mmol\/L\s+Very high\s+\d+ \w+ \d{4}/s,
    appointment: 'Your next appointment',
    messages: 'Messages from your hospital',
    from: 'Message from Dr Adler',
    hidden: ['Sensitive record', 'Sensitive appointment', 'Sensitive message'],
    show: 'Show sensitive items',
    rule: 'A doctor needs your consent to read your records in Stele, also at your own hospital, except in an emergency.',
    advice: 'Please call the hospital now about this result',
    call: 'Call +1 202 555 0101',
    notice: 'Your records were opened in an emergency',
    event: 'Opened in an emergency',
    back: 'Back',
  },
  es: {
    news: 'Nuevo desde su última visita',
    potassium: /^Potasio.*6[.,]8 mmol\/L\s+Muy alto\s+\d+ \S+ \d{4}/s,
    appointment: /^Sus? próximas? citas?$/,
    messages: 'Mensajes de su hospital',
    from: 'Mensaje de Dr Adler',
    hidden: ['Registro delicado', 'Cita delicada', 'Mensaje delicado'],
    show: 'Mostrar los datos delicados',
    rule: 'Un médico necesita su permiso para leer sus registros en Stele, también en su propio hospital, salvo en una emergencia.',
    advice: 'llame ahora al hospital por este resultado',
    call: 'Llamar al +1 202 555 0101',
    notice: 'Sus registros se abrieron en una emergencia',
    event: 'Acceso en una emergencia',
    back: /Volver|Atrás/,
  },
}

const card = (page, name) => page.locator('.card', { has: page.getByRole('heading', { name }) })
const settle = (page) =>
  page.waitForFunction(
    () => document.querySelector('a[href^="tel:"]') && !document.querySelector('.loading'),
  )

const HER = { reference: `Patient/${ROSA.account}` }
const recorded = (resource) => recordOf(ROSA.id, { subject: HER, ...resource })
const result = (code, value) =>
  recorded({
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: new Date(Date.now() - 3_600_000).toISOString(),
    code,
    ...value,
  })
const prescription = (text) =>
  recorded({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    medicationCodeableConcept: { text },
  })
const booking = (description, start, { place = 'Room 12', ...more } = {}) =>
  recordOf(ROSA.id, {
    resourceType: 'Appointment',
    status: 'booked',
    description,
    created: dayIn(-40),
    start,
    end: start,
    participant: [HER, { type: 'Location', display: place }].map((actor) => ({
      actor,
      status: 'accepted',
    })),
    ...more,
  })
const message = (contentString, more) =>
  recorded({
    resourceType: 'Communication',
    status: 'completed',
    sent: new Date().toISOString(),
    sender: { type: 'Practitioner', display: 'Dr Adler' },
    recipient: [HER],
    payload: [{ contentString }],
    ...more,
  })

const INTERPRETATION = 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation'
/** What she has seen. */
const EARLIER = [
  recordOf(ROSA.id, { resourceType: 'Patient', id: ROSA.account, name: [{ text: ROSA.name }] }),
  result({ text: 'Sodium' }, { valueQuantity: { value: 140, unit: 'mmol/L' } }),
  prescription('Sertraline'),
  prescription('Tablet Q'),
  booking('Kidney check', `${dayIn(1)}T23:30:00Z`, {
    patientInstruction: 'Do not eat after midnight.',
  }),
  booking('Follow-up', `${dayIn(1)}T23:45:00Z`, { place: 'HIV clinic' }),
  booking('Called off', `${dayIn(1)}T22:00:00Z`, { status: 'cancelled' }),
  booking('Last week', `${dayIn(-7)}T10:00:00Z`),
  booking('Next month', `${dayIn(30)}T10:00:00Z`),
]
/** What arrives between two visits. */
const NEWS = [
  recorded({
    resourceType: 'DocumentReference',
    status: 'current',
    description: 'Discharge letter',
    date: new Date().toISOString(),
    content: [{ attachment: { contentType: 'text/plain', data: btoa('Rest for a week.') } }],
  }),
  result(
    { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
    {
      valueQuantity: { value: 6.8, unit: 'mmol/L' },
      interpretation: [{ coding: [{ system: INTERPRETATION, code: 'HH' }] }],
    },
  ),
  result({ text: 'HIV viral load' }, { valueString: 'HIV detected' }),
  message(`Please stop your spironolactone. ${MARKUP}`),
  message('Please come by.', { sender: { display: 'Methadone clinic' } }),
  message('Between colleagues', { recipient: [{ type: 'Practitioner', display: 'Dr Rao' }] }),
  message('Only a draft', { status: 'preparation', sent: undefined }),
]

/** Her hospital has noted a visit at the height `lastVisit`. The news has arrived at height 5. */
function withChart(lastVisit, resources = [...EARLIER, ...NEWS]) {
  const openings =
    lastVisit === undefined ? [] : [{ subject: ROSA.id, height: lastVisit, purpose: 'PATRQT' }]
  const loadNews = (since) =>
    openedChart(resources, since[0]?.height < 5 ? NEWS : []).loadNews(since)
  return {
    openChart: { ...openedChart(resources), loadNews },
    listOpenings: openings,
    ordinaryAmong: (_, asked) =>
      asked.resources.filter(({ bytes }) => !SENSITIVE.test(Buffer.from(bytes).toString())),
  }
}

async function readHome(t, page, language) {
  const words = WORDS[language]
  const news = card(page, words.news).getByRole('link')
  t.match(await news.first().innerText(), words.potassium, 'the critical result comes first')
  t.match(String(await news.allInnerTexts()), 'Discharge letter')
  t.notMatch(String(await news.allInnerTexts()), 'Sodium', 'what she has seen is not new')
  const box = await news.first().boundingBox()
  t.ok(box.y + box.height < PHONE.height, 'it needs no scrolling')
  t.match(
    await card(page, words.appointment).getByRole('link').first().innerText(),
    /8:30.*Kidney check.*Do not eat after midnight.*Room 12/s,
  )
  t.match(
    await card(page, words.messages).innerText(),
    `Please stop your spironolactone. ${MARKUP}`,
  )
  for (const each of [words.from, words.rule, ...words.hidden]) await see(page, each)
  t.equal(
    await card(page, words.news).getByRole('link', { name: words.call }).getAttribute('href'),
    'tel:+12025550101',
    'the telephone stands beside the critical result',
  )
  await see(page, words.advice)
  t.equal(await page.getByRole('link', { name: words.call }).count(), 2, 'and in its own card')
  const everything = await page.locator('main').innerHTML()
  t.notMatch(everything, SENSITIVE, 'nothing sensitive is in the page, shown or not')
  t.notMatch(everything, /Between colleagues|Only a draft|Called off|Last week|Next month/)
  await page.getByRole('link', { name: /^2 new staff notes|^Hay 2 notas del personal/ }).waitFor()
  await checkIn(language)(t, page, `home-news-${language}`)

  await press(page, words.show)
  await see(page, /sertraline/i)
  await news.first().click()
  await page.locator('.record-result', { hasText: /6[.,]8/ }).waitFor()
  await page.getByRole('button', { name: words.back }).click()
  await page.getByRole('link', { name: words.hidden[0] }).click()
  await page.locator('.record-result', { hasText: 'HIV detected' }).waitFor()
  await page.goBack()
  await page.getByRole('link', { name: words.from }).first().click()
  await page.locator('h1', { hasText: words.from }).waitFor()
  await see(page, MARKUP)
  const topOf = async (selector) => (await page.locator(selector).first().boundingBox()).y
  t.ok((await topOf('.card .written')) < (await topOf('.patient')), 'the text comes first')
  await checkIn(language)(t, page, `message-${language}`)

  await goTo(page, '/records')
  await page.getByRole('searchbox').first().fill('spironolactone')
  const hit = page.getByRole('button', { name: words.from }).first()
  t.match(
    await hit.innerText(),
    /Please stop your spiro.*\d{4}, \d\d:\d\d/s,
    'search finds the message',
  )
  await checkIn(language)(t, page, `message-found-${language}`)
}

const EVENT = { emergency: newId(), clinician: RAO.account }
const STEPS = ['emergency.declared', 'emergency.extended'].map((kind) =>
  noticeOf(ROSA.id, kind, EVENT, { clinician: RAO, next: 'check' }),
)
const EMERGENCY_READ = withTrail(
  entryOf(ROSA.id, RAO, {
    outcome: { purpose: 'BTG' },
    details: { who: 'Dr Rao', device: '', reason: 'suspected overdose' },
  }),
)

async function openNotice(t, { answer, announceNotice }, page, language, steps) {
  const words = WORDS[language]
  await settle(page)
  await answer(withNotices(...steps))
  await announceNotice()
  const notice = page.getByRole('link', { name: words.notice })
  await notice.waitFor()
  await page.locator('.entries .badge.danger').first().waitFor()
  t.notMatch(await page.locator('main').innerHTML(), SENSITIVE, 'the reason needs a tap')
  await notice.click()
  await page.locator('h1', { hasText: words.event }).waitFor()
  await see(page, 'suspected overdose')
  await checkIn(language)(t, page, `emergency-event-${language}`)
  await goTo(page, '/home')
  await settle(page)
  t.equal(await notice.count(), 0, 'the notice counts as seen')
}

export const HOME_NEWS = {
  async 'Home leads with what is new'(t, { show, answer, asked }) {
    const page = await show(ROSA, '/home', withChart(undefined, EARLIER))
    await card(page, 'From the last two weeks').getByText('Sodium').waitFor()
    for (const language of ['es', 'en']) {
      const phone = await show(ROSA, '/home', withChart(1), { language })
      await settle(phone)
      await readHome(t, phone, language)
    }
    t.has((await asked('saveOpening'))[2], { accounts: [{ height: 9 }], purpose: 'PATRQT' })

    await show(ROSA, '/home', withChart(9), { keepsStorage: true })
    t.match(
      await card(page, WORDS.en.news).getByRole('link').first().innerText(),
      WORDS.en.potassium,
      'the news outlasts a lock',
    )
    await show(ROSA, '/home', withChart(9))
    await see(page, 'Nothing is new since your last visit.')
    await answer({ markPatients: ['news'] })
    await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')))
    await see(page, 'so this page is out of date')
    t.equal(await page.getByText('Nothing is new').count(), 0, 'an open Home notices a change')
  },

  async 'the notice of an emergency stays until she has opened it'(t, portal) {
    const { show } = portal
    const spanish = await show(ROSA, '/home', EMERGENCY_READ, { language: 'es' })
    await openNotice(t, portal, spanish, 'es', STEPS.slice(0, 1))
    const page = await show(ROSA, '/home', EMERGENCY_READ)
    await openNotice(t, portal, page, 'en', STEPS.slice(0, 1))
    // The second step of break-glass brings back the notice that she has seen.
    await openNotice(t, portal, page, 'en', STEPS)

    await show(ROSA, '/home', withNotices(...STEPS), { keepsStorage: true })
    await settle(page)
    t.equal(await page.getByRole('link', { name: WORDS.en.notice }).count(), 0, 'also after a lock')
    await goTo(page, '/emergency')
    await see(page, /Dr Rao.*emergency/)
  },
}
