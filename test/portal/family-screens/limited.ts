// What the screens say of a limited level, and of the documents that a sharing leaves out.
import { checkIn, checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { actingFor, EVERYWHERE, newId, noticeOf, openedChart, patient } from './people.ts'
import { recordOf, sharingOf, shownOn, staff, USUAL_CHOICES, withNotices } from './people.ts'

const WORDS = {
  en: {
    nothing: 'There is no sharing that you may see',
    note: 'This list shows only what your level of access allows',
    medicines: 'Your access may hide medicines',
    requests: 'There are no requests that you may see',
    activity: 'through a sharing that you can see',
    save: 'it stays in force too',
    confirm: 'Confirm and share',
    shared: 'Hana Lindgren’s records are shared',
    stop: 'Stop sharing with Dr Rao',
    yes: 'Yes, stop sharing',
    stopped: 'You have stopped this sharing with Dr Rao',
    goesOn: 'If there is a sharing above your level, it goes on',
  },
  es: {
    nothing: 'No hay nada compartido que usted pueda ver',
    note: 'Esta lista muestra solo lo que permite su nivel',
    medicines: 'Su acceso puede ocultar medicamentos',
    requests: 'No hay solicitudes que usted pueda ver',
    activity: 'mediante algo compartido que usted puede ver',
    save: 'también sigue vigente',
    confirm: 'Confirmar y compartir',
    shared: 'están compartidos',
    stop: 'Dejar de compartir con Dr Rao',
    yes: 'Sí, dejar de compartir',
    stopped: 'Ha dejado de compartir esto con Dr Rao',
    goesOn: 'eso continúa',
  },
}

/** The answer with which the first sharing leaves out these documents. */
const leavingOut = (...documents) => ({
  findNewLeftOut: (_, { groups: [group] }) => ({
    documents: documents.map((each) => ({ group, records: [each.name], alsoOpens: [], ...each })),
    unchecked: [],
  }),
})
const CONSULT = { name: 'Surgical consult', opensAlone: true }
const NOTE = { name: 'Progress note', opensAlone: true }
const SUMMARY = { name: 'Summary of care', opensAlone: false, alsoOpens: ['Depression'] }

async function visitAsCarer(t, { show, answer, asked, callsOf }, language) {
  const words = WORDS[language]
  const carer = actingFor('Hana Lindgren', 'N')
  const gout = { resourceType: 'Condition', code: { text: 'Gout' } }
  const openChart = openedChart([recordOf(carer.ward.accounts[0].subject, gout)])
  const page = await show(carer, '/home', { openChart, ...leavingOut(CONSULT) }, { language })
  for (const [path, name, expected] of [
    ['/home', 'home', [words.nothing, words.note, words.medicines]],
    ['/sharing', 'sharing', [words.nothing, words.note]],
    ['/home/requests', 'requests', [words.requests]],
    ['/activity', 'activity', [words.activity]],
  ]) {
    await goTo(page, path)
    for (const each of expected) await see(page, each)
    await checkIn(language)(t, page, `limited-${name}-${language}`)
    t.notMatch(await shownOn(page), /no current|could not|no pudimos/i, path)
  }

  await answer({
    refusalsAgainst: 'none',
    checkSharing: { leftOut: [], partlyShared: [], unchecked: [] },
    saveSharing: EVERYWHERE,
    stopSharing: EVERYWHERE,
  })
  await goTo(page, '/sharing/new')
  await page.getByRole('button', { name: 'Dr Rao' }).click()
  for (const step of [2, 3, 4]) {
    await see(page, new RegExp(`(?:Step|Paso) ${step} `))
    t.notMatch(await shownOn(page), /HIV|VIH/)
    await press(page, /^(?:Next|Siguiente)$/)
  }
  await see(page, words.save)
  await checkIn(language)(t, page, `limited-review-${language}`)
  await press(page, words.confirm)
  await see(page, words.shared)
  const [, { topics }, { holder }] = await asked('saveSharing')
  t.same([topics, holder.name], [[], 'Hana Lindgren'])

  await answer({ listSharing: sharingOf({}) })
  await goTo(page, '/sharing')
  await press(page, words.stop)
  await press(page, words.yes)
  await Promise.all([see(page, words.stopped), see(page, words.goesOn)])
  await checkIn(language)(t, page, `limited-stop-${language}`)
  t.same(callsOf('findNewLeftOut'), [], 'nothing looks for documents above his level')
}

export const LIMITED = {
  'a limited representative is told what his level hides': (t, portal) =>
    visitAsCarer(t, portal, 'en'),
  'he is told so in Spanish too': (t, portal) => visitAsCarer(t, portal, 'es'),

  async 'he sees both steps of an emergency, and a doctor knows that he sees no request'(
    t,
    portal,
  ) {
    const carer = actingFor('Hana Lindgren', 'N')
    const event = { emergency: newId(), clinician: newId() }
    const steps = ['emergency.declared', 'emergency.extended'].map((kind) =>
      noticeOf(carer.ward.accounts[0].subject, kind, event, { account: carer.id }),
    )
    const page = await portal.show(carer, '/home', withNotices(...steps), { language: 'es' })
    await page.getByRole('link', { name: 'Se abrieron los registros de' }).click()
    await see(page, 'pidió el resto de los registros')
    await checkScreen(t, page, 'limited-emergency')
    const words = { en: 'such as the parent of a teenager, sees no request' }
    await portal.check(t, 'limited-ask', words, staff('Dr Rao', 'physician'), '/ask')
  },

  async 'a parent with full access sees a rescue medicine, and includes a letter'(t, { show }) {
    const mother = actingFor('Nils Okerlund', 'V')
    const order = {
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text: 'Diazepam rectal gel' },
    }
    const page = await show(mother, '/home', {
      openChart: openedChart([recordOf(mother.ward.accounts[0].subject, order)]),
      ordinaryAmong: [],
      listSharing: sharingOf({}),
      ...leavingOut({ name: 'Neurology letter', opensAlone: true }),
      includeDocument: EVERYWHERE,
    })
    await press(page, 'Show sensitive items')
    await see(page, 'Diazepam rectal gel')
    await see(page, 'Sharing with Dr Rao leaves out 1 new document')
    await press(page, 'Show the documents')
    await press(page, /^Include this document/)
    await see(page, 'Dr Rao can now read Neurology letter')
    t.notMatch(await shownOn(page), 'may hide medicines')
  },

  async 'a patient includes a new document'(t, { answer, asked, check }) {
    const zoe = patient('Zoë Aldous')
    const listSharing = sharingOf({})
    const all = { listSharing, ...leavingOut(CONSULT, NOTE, SUMMARY) }
    const words = {
      en: 'Sharing with Dr Rao leaves out 3 new documents',
      es: 'deja fuera 3 documentos nuevos',
    }
    const page = await check(t, 'new-documents-unnamed', words, zoe, '/home', all)
    t.notMatch(await page.locator('main').innerHTML(), /Surgical consult|Depression/)
    await press(page, 'Show the documents')
    await see(page, 'It can only be opened together with: Depression')
    await checkScreen(t, page, 'new-documents-home')
    await answer({ includeDocument: EVERYWHERE, ...leavingOut(NOTE, SUMMARY) })
    await press(page, /^Include this document: Surgical consult/)
    await see(page, 'Dr Rao can now read Surgical consult')
    await see(page, 'leaves out 2 new documents')
    t.has((await asked('includeDocument'))[1], CONSULT)

    await check(t, 'new-documents-sharing', words, zoe, '/sharing', all)
    await answer({ includeDocument: EVERYWHERE, ...leavingOut(SUMMARY) })
    await press(page, /^Include this document: Progress note/)
    await see(page, 'leaves out 1 new document')
    t.has((await asked('includeDocument'))[1], NOTE)
  },

  async 'a sharing says why it is capped, paused or void'(t, { show, check }) {
    const anselm = patient('Anselm Dvorak')
    const hiv = { ...USUAL_CHOICES, grantee: { account: newId() }, topics: ['hiv'] }
    const restricted = ['cappedAtN', 'paused', 'void'].map((restriction) => ({ restriction }))
    const words = {
      en: [
        'This opens only ordinary records at City Hospital',
        'This is paused at City Hospital',
        'This no longer opens anything at City Hospital',
        /Dr Rao can read .*HIV/,
      ],
      es: [
        'solo abre los registros ordinarios',
        'está en pausa en City Hospital',
        'ya no abre nada en City Hospital',
      ],
    }
    const listSharing = sharingOf(...restricted, { choices: hiv })
    await check(t, 'sharing-restricted', words, anselm, '/sharing', { listSharing })

    const asker = { account: newId(), asker: { name: 'Dr Rao', institution: 'Lakeside Clinic' } }
    const terms = {
      identifier: { value: 'MRN-1' },
      purpose: 'TREAT',
      days: 7,
      message: 'For Tuesday',
    }
    const listAccessRequests = [{ id: 'request', ...asker, ...terms, timeMs: Date.now() }]
    const page = await show(anselm, '/home', { listAccessRequests })
    await page.getByRole('link', { name: 'Dr Rao asks to see your records' }).click()
    await see(page, 'For Tuesday')
  },
}
