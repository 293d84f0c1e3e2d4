// A patient's Home on a phone: what is new, her appointment, her messages, and an emergency's notice.
import { breakGlass, extendBreakGlass } from '../../client/emergency/index.ts'
import * as sdk from '../../main/sdk/portal.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { checkScreen, goTo, PHONE, see } from '../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../helpers/clients/portal-join.ts'
import { addressOf } from './life/recovery-scene.ts'

const ROSA = { name: 'Rosa Imhof', birthDate: '1958-03-04' }
const MARKUP = '<img src=x onerror=alert(1)>'
const SENSITIVE = /HIV|VIH|sertraline|methadone|viral load|overdose|Tablet Q/i
const DAY_MS = 86_400_000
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

/** Locks the portal, and begins a new visit, as a new tab does. */
async function visit(page, language) {
  await page.evaluate(() => sessionStorage.clear())
  await reopen(page, language)
}

/** Locks the portal, and unlocks it in the same tab. */
async function reopen(page, language) {
  await page.evaluate((tag) => void (document.cookie = `stele-language=${tag}`), language)
  await goTo(page, '/home')
  await page.reload()
  await page.getByRole('button', { name: /^(?:Unlock|Desbloquear)/ }).click()
  await settle(page)
}

/** Stores records about one patient at City Hospital. */
function hospitalOf(net, account) {
  const her = { reference: `Patient/${account}` }
  async function store(resource) {
    const { resourceType: type, id } = resource
    const body = type === 'Appointment' ? resource : { ...resource, subject: her }
    const { status, text } = await net.fhir(
      1,
      id ? 'PUT' : 'POST',
      id ? `${type}/${id}` : type,
      body,
    )
    if (status >= 300) throw new Error(text)
  }
  return {
    store,
    result: (code, value) =>
      store({
        resourceType: 'Observation',
        status: 'final',
        effectiveDateTime: new Date(Date.now() - 3_600_000).toISOString(),
        code,
        ...value,
      }),
    book: (description, start, { place = 'Room 12', ...more } = {}) =>
      store({
        resourceType: 'Appointment',
        status: 'booked',
        description,
        created: dayIn(-40),
        start,
        end: start,
        participant: [her, { type: 'Location', display: place }].map((actor) => ({
          actor,
          status: 'accepted',
        })),
        ...more,
      }),
    write: (contentString, more) =>
      store({
        resourceType: 'Communication',
        status: 'completed',
        sent: new Date().toISOString(),
        sender: { type: 'Practitioner', display: 'Dr Adler' },
        recipient: [her],
        payload: [{ contentString }],
        ...more,
      }),
  }
}

/** What arrives between two visits. */
async function storeNews({ store, result, write }) {
  const flag = (code) => [
    {
      coding: [
        { system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation', code },
      ],
    },
  ]
  await result(
    { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
    { valueQuantity: { value: 6.8, unit: 'mmol/L' }, interpretation: flag('HH') },
  )
  await store({
    resourceType: 'DocumentReference',
    status: 'current',
    description: 'Discharge letter',
    date: new Date().toISOString(),
    content: [{ attachment: { contentType: 'text/plain', data: btoa('Rest for a week.') } }],
  })
  await result({ text: 'HIV viral load' }, { valueString: 'HIV detected' })
  await write(`Please stop your spironolactone. ${MARKUP}`)
  await write('Please come by.', { sender: { display: 'Methadone clinic' } })
  await write('Between colleagues', { recipient: [{ type: 'Practitioner', display: 'Dr Rao' }] })
  await write('Only a draft', { status: 'preparation', sent: undefined })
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
  await checkScreen(t, page, `home-news-${language}`)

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
  await checkScreen(t, page, `message-${language}`)

  await goTo(page, '/records')
  await page.getByRole('searchbox').first().fill('spironolactone')
  const hit = page.getByRole('button', { name: words.from }).first()
  t.match(
    await hit.innerText(),
    /Please stop your spiro.*\d{4}, \d\d:\d\d/s,
    'search finds the message',
  )
  await checkScreen(t, page, `message-found-${language}`)
}

async function openNotice(t, page, language, declare) {
  const words = WORDS[language]
  await goTo(page, '/home')
  await declare()
  const notice = page.getByRole('link', { name: words.notice })
  await notice.waitFor()
  await page.locator('.entries .badge.danger').first().waitFor()
  t.notMatch(await page.locator('main').innerHTML(), SENSITIVE, 'the reason needs a tap')
  await notice.click()
  await page.locator('h1', { hasText: words.event }).waitFor()
  await see(page, 'suspected overdose')
  await checkScreen(t, page, `emergency-event-${language}`)
  await goTo(page, '/home')
  await settle(page)
  t.equal(await notice.count(), 0, 'the notice counts as seen')
}

export async function seeWhatIsNew(t, { net, openDevice }) {
  const city = addressOf(net, 1)
  const invitee = { kind: 'patient', ...ROSA }
  const { link, account } = await sdk.createInvitation(net.institution(1).client, city, invitee)
  const patient = {
    resourceType: 'Patient',
    id: account,
    name: [{ given: ['Rosa'], family: 'Imhof' }],
  }
  await net.fhir(1, 'PUT', `Patient/${account}`, { ...patient, birthDate: ROSA.birthDate })
  const hospital = hospitalOf(net, account)
  const { store, result, book } = hospital
  await result({ text: 'Sodium' }, { valueQuantity: { value: 140, unit: 'mmol/L' } })
  const prescribe = (text, more) =>
    store({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text },
      ...more,
    })
  await prescribe('Sertraline')
  // This prescription is stored as ordinary, and is raised with its reason.
  const reason = { resourceType: 'Condition', id: 'home-reason', code: { text: 'Tiredness' } }
  await store(reason)
  await prescribe('Tablet Q', { reasonReference: [{ reference: 'Condition/home-reason' }] })
  await store({ ...reason, code: { text: 'HIV infection' } })

  const phone = await openDevice(city.portal, PHONE, { timezoneId: 'Asia/Tokyo' })
  await addPasskeyDevice(phone)
  const isNoted = () => phone.waitForResponse(/opening_save$/)
  await Promise.all([isNoted(), joinWithPasskey(phone, link, ROSA.birthDate)])
  await card(phone, 'From the last two weeks').getByText('Sodium').waitFor()

  const tomorrow = dayIn(1)
  const kidneyCheck = (more) =>
    book('Kidney check', `${tomorrow}T23:30:00Z`, {
      id: 'home-kidney-check',
      patientInstruction: 'Do not eat after midnight.',
      ...more,
    })
  await kidneyCheck()
  await book('Follow-up', `${tomorrow}T23:45:00Z`, { place: 'HIV clinic' })
  await book('Called off', `${tomorrow}T22:00:00Z`, { status: 'cancelled' })
  await book('Last week', `${dayIn(-7)}T10:00:00Z`)
  await book('Next month', `${dayIn(30)}T10:00:00Z`)
  // She sees the bookings, so that the next visit has only the other news.
  await Promise.all([isNoted(), visit(phone, 'en')])
  await press(phone, 'Lock')

  const rao = await net.person('rao')
  const details = { who: 'Dr Rao', device: '', reason: 'suspected overdose' }
  const emergency = { subjects: [fromHex(account)], details }
  // The second step of break-glass brings back the notice that she has seen.
  for (const [language, step] of Object.entries({ es: breakGlass, en: extendBreakGlass })) {
    await storeNews(hospital)
    await visit(phone, language)
    await readHome(t, phone, language)
    await openNotice(t, phone, language, () => step(rao.client, emergency))
  }

  await reopen(phone, 'es')
  t.match(
    await card(phone, WORDS.es.news).getByRole('link').first().innerText(),
    WORDS.es.potassium,
    'the news outlasts a lock and a change of language',
  )

  await visit(phone, 'en')
  await see(phone, 'Nothing is new since your last visit.')
  t.equal(await phone.getByRole('link', { name: WORDS.en.notice }).count(), 0, 'also after a lock')

  await kidneyCheck({ status: 'cancelled' })
  await see(phone, 'so this page is out of date')
  t.equal(await phone.getByText('Nothing is new').count(), 0, 'an open Home notices a change')
  await checkScreen(t, phone, 'home-changed')
  await press(phone, 'Show the latest')
  await card(phone, WORDS.en.news).getByText('Kidney check').waitFor()
  await settle(phone)
  t.notMatch(
    await card(phone, WORDS.en.appointment).innerText(),
    'Kidney check',
    'one tap takes the cancelled appointment off its card',
  )
  await goTo(phone, '/emergency')
  await see(phone, /Dr Rao.*emergency/)
}
