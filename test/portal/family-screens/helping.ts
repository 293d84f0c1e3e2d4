// The screens of a patient and of the people who help her.
import { parsePortalLink } from '../../../client/portal/links.ts'
import { toHex } from '../../../client/index.ts'
import { checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { cardTitled } from '../life/recovery-steps.ts'
import { makeHelperLink, switchTo, typeHelperCode } from '../life/switch-steps.ts'
import { representativeOf } from './appointing.ts'
import { actingFor, carer, EVERYWHERE, familyOf, helped, linkTo, newId } from './people.ts'
import { noticeOf, openedChart, patient, petitionOf, PROOF, RAO, recordOf } from './people.ts'
import { ruleOf, sharingOf, shownOn, SOON_MS, wardOf, withHistory, withNotices } from './people.ts'

const HELP = linkTo('help')
const NEIGHBOUR = 'Noa <b>Ruiz</b>'

/** The answer for each of a patient's hospitals. */
export const familiesWith = (family, more) => (own) => ({
  ...own,
  family: familyOf(newId(), family),
  names: {},
  ...more,
})
const invitationOf = (role, name) => ({
  role,
  name,
  level: 'N',
  isWhole: true,
  untilMs: SOON_MS,
  link: parsePortalLink(`#${HELP}`),
})
const nominationOf = (subject, representative) =>
  petitionOf(subject, { aim: 'appointment', appointment: { representative } })

export const HELPING = {
  async 'a person whom staff have invited sees where that stands'(t, { show, answer, check }) {
    const paul = carer('Paul Moser')
    const own = (changes) => ({ getOwnAppointment: { patientName: 'Tess Keller', ...changes } })
    const collecting = own({ state: 'collecting', approved: 1, needed: 2 })
    const counted = { es: 'Aprobaciones hasta ahora: 1 de 2' }
    await check(t, 'appointment-code', counted, paul, '/helping', collecting)
    const stopped = own({ state: 'stopped', changedMs: Date.now() })
    await see(await show(paul, '/helping', stopped, { language: 'es' }), 'Esta solicitud se detuvo')

    const page = await show(paul, '/helping', collecting)
    await page.locator('.short-code').waitFor()
    await answer(own({ state: 'completed' }))
    await see(page, 'You now act for Tess Keller')

    const words = {
      en: 'You were appointed while Tess Keller was a child, so this ends on',
      es: ['Actúa en nombre de Tess Keller', 'así que esto termina el'],
    }
    const ending = own({ state: 'completed', endsMs: SOON_MS })
    await check(t, 'end-notice', words, actingFor('Tess Keller'), '/home', ending)
  },

  async 'a helper learns that an appointment has ended, and why'(t, { check }) {
    const paul = carer('Paul Moser')
    const holder = { name: 'Tess Keller' }
    const ended = { label: holder.name, holder, account: newId(), member: 1, relation: 0 }
    paul.wallet.wards.set(ended)
    const words = [
      'You no longer act for Tess Keller',
      'Tess Keller now looks after their own account',
    ]
    const page = await check(t, 'taken-over', { en: words }, paul, '/helping', {
      syncWards: helped([], [ended]),
      getOwnAppointment: { state: 'takenOver', patientName: holder.name },
    })
    t.equal(await page.getByRole('button', { name: 'Switch person' }).count(), 0)
  },

  async 'a patient who has taken over sees what is shared, and vetoes a carer'(t, portal) {
    const { show, answer, asked, check } = portal
    const tess = patient('Tess Keller')
    const change = { cause: 'handover', pausedUpTo: null, guardians: [], representatives: [] }
    const nothing = { guardians: [], representatives: [], answers: [], lifted: [], otherKeys: [] }
    await check(t, 'take-over-review', { en: 'still shared with: Dr Rao' }, tess, '/emergency', {
      listOpenKeyReviews: [{ at: { member: 1, relation: 0 }, change, ...nothing }],
      listSharing: sharingOf({}),
    })

    const id = newId()
    const asking = representativeOf({ name: 'Paul Moser', account: toHex(id), state: 'asked' })
    const value = familyOf(tess.id, { petitions: [nominationOf(tess.id, id)] })
    const words = { en: ['Paul Moser asks to act for you', PROOF] }
    const page = await check(t, 'veto-appointment', words, tess, '/emergency', {
      getFamilyEverywhere: [{ member: 1, value }],
      listRepresentatives: [asking],
    })
    await answer({ vetoPetitionsEverywhere: EVERYWHERE, getFamilyEverywhere: [] })
    await press(page, 'Stop this')
    await see(page, 'The request has ended')
    await asked('vetoPetitionsEverywhere')

    await show(tess, '/representatives', {
      readHospitalFamily: familiesWith(),
      listRepresentatives: [representativeOf({ state: 'ended' })],
    })
    await see(cardTitled(page, 'Appointed by City Hospital'), PROOF)
  },

  async 'a patient reads who ended her carer, and what he changed'(t, { show, check }) {
    const greta = patient('Greta Holm')
    const [representative, actor] = [newId(), newId()]
    const helpers = { [toHex(representative)]: 'Lars Holm' }
    const notice = (kind, event, more) => noticeOf(greta.id, kind, event, more)
    const ended = notice('guardians.ended', { representative, actor, voidsConsents: true })
    const sentence = 'stopped their sharing. That person is Lars Holm. By Kim Adler, Jo Weber.'
    const history = withHistory({
      changes: [{ notice: ended, actors: ['Kim Adler', 'Jo Weber'] }],
      helpers,
    })
    await check(t, 'officers-end-trail', { en: sentence }, greta, '/activity', history)
    const approved = withNotices(notice('guardians.endApproved', { approvers: [actor] }))
    const told = { es: 'pidieron retirar a alguien' }
    await check(t, 'officers-end-notices', told, greta, '/emergency', approved)

    const byHim = (kind) => ({
      ...withNotices(notice(kind, { author: representative }, { next: 'check' })),
      getFamilyNames: { helpers },
    })
    const stopped = { en: 'Lars Holm stopped a sharing for you.' }
    await check(t, 'sharing-changed', stopped, greta, '/sharing', byHim('consent.revokedFor'))
    const page = await show(greta, '/emergency', byHim('consent.directed'))
    await see(page, 'Lars Holm changed what you share')
  },

  async 'a contact stops a carer, and takes over'(t, { answer, asked, check }) {
    const edda = patient('Edda Stamm')
    const [subject, nominee] = [newId(), newId()]
    const nomination = nominationOf(subject, nominee)
    const withPetitions = (...petitions) => ({ getFamily: familyOf(subject, { petitions }) })
    const words = { en: 'Kurt Falk asks to act for Hugo Stamm' }
    const page = await check(t, 'contact-takes-over', words, edda, '/emergency/helping', {
      ...withPetitions(nomination),
      listWards: [{ subject, member: 1, isGuardian: true, attested: true }],
      listRecoveryKeys: { keys: [] },
      getFamilyNames: { helpers: {}, patient: { name: 'Hugo Stamm' } },
      listRepresentatives: [{ account: toHex(nominee), name: 'Kurt Falk' }],
    })
    await answer({ stopPetition: undefined })
    await press(page, 'Stop this request')
    await see(page, 'You have stopped the request')
    t.same((await asked('stopPetition'))[1], nomination.id)

    const takeover = petitionOf(subject, { aim: 'takeover', state: 'ready', approvals: [edda.id] })
    await answer({
      async startPetition() {
        await answer(withPetitions(takeover))
      },
      async completePetition() {
        await answer({
          family_wards: { items: [{}] },
          syncWards: helped([wardOf(edda, 'Hugo Stamm')]),
        })
      },
    })
    await press(page, 'Ask to act for them')
    t.same((await asked('startPetition'))[1], { subject, aim: 'takeover' })
    await press(page, 'Start acting for them')
    await press(page, 'Switch person')
    await see(page.getByRole('dialog'), 'Hugo Stamm')
    t.same((await asked('completePetition'))[1], takeover.id)
  },

  async 'a patient appoints her son with his code, and removes him'(t, portal) {
    const { show, answer, asked, callsOf } = portal
    const name = 'Tibor Varga'
    const page = await show(patient('Ilse Varga', [1, 2]), '/representatives', {
      readHospitalFamily: familiesWith(),
      inviteHelper: () => answer({ listHelperInvitations: [invitationOf('representative', name)] }),
      confirmHelper: { kind: 'wrongCode' },
    })
    await makeHelperLink(page, name)
    t.same((await asked('inviteHelper'))[1], {
      role: 'representative',
      name,
      level: 'N',
      replaces: [],
    })
    await typeHelperCode(page, '0000-0000-0000')
    await see(page, 'That is not the code')
    await checkScreen(t, page, 'helper-invitation')

    const account = newId()
    const names = { [toHex(account)]: name }
    await answer({
      confirmHelper: { kind: 'sent', outcomes: EVERYWHERE },
      listHelperInvitations: [],
      readHospitalFamily: familiesWith({ representatives: [{ account, level: 'N' }] }, { names }),
      removeHelper: undefined,
    })
    await typeHelperCode(page, '1111-1111-1111')
    await see(page, `${name} now acts for you`)
    await checkScreen(t, page, 'representatives')
    await press(page, `Remove ${name}`)
    await press(page, 'Remove')
    await see(page, 'Saved.')
    t.equal(new Set(callsOf('removeHelper').map(([client]) => client.account)).size, 2)
  },

  async 'a patient lets only her contacts recover her account'(t, { show, callsOf }) {
    const account = newId()
    const circle = { guardians: [account], threshold: 1, accessDelayMs: 60_000 }
    const chosen = []
    const page = await show(patient('Ilse Varga', [1, 2]), '/emergency/contacts', {
      readHospitalFamily: familiesWith({ circle }, { names: { [toHex(account)]: NEIGHBOUR } }),
      changeContacts: async (_, change) => void chosen.push(await change()),
    })
    await see(page, NEIGHBOUR)
    await page.getByRole('radio', { name: 'Only my contacts' }).check()
    await press(page, 'Save')
    await see(page, 'Saved.')
    t.same(
      chosen,
      callsOf('changeContacts').map(() => ({ threshold: 1, barsOfficers: true })),
    )
    t.equal(chosen.length, 2)
    await checkScreen(t, page, 'contacts')
  },

  async 'a person without an account answers a link'(t, { show, answer, check }) {
    const asRepresentative = { previewHelp: { role: 'representative' } }
    const kept = { en: 'Their hospitals keep your name', es: 'guardan el nombre de usted' }
    await check(t, 'lost-phone-answer', kept, undefined, HELP, asRepresentative)
    const page = await check(
      t,
      'helper-answer',
      { es: 'Le piden que sea un contacto' },
      undefined,
      HELP,
      {
        previewHelp: { role: 'contact' },
        sendOffer: { kind: 'waiting', code: '1234-5678-9012' },
      },
    )
    await page.getByLabel('Su nombre').fill(NEIGHBOUR)
    await press(page, 'Aceptar')
    await press(page, /^Usar una (?:llave|clave) de acceso$/)
    await see(page, '1234-5678-9012')
    await checkScreen(t, page, 'helper-code')

    const noa = carer(NEIGHBOUR)
    const ward = wardOf(noa, 'Ilse Varga')
    const accounts = [{ ...ward.accounts[0], isRepresentative: false, isGuardian: true }]
    const syncWards = helped([{ ...ward, accounts }])
    await check(t, 'people-i-help', { es: 'Ilse Varga' }, noa, '/helping', { syncWards })

    await see(await show(noa, HELP, { previewHelp: 'used' }), 'This link has been used')
    const english = await show(patient('Tibor Varga'), HELP, asRepresentative)
    await answer({ sendOffer: { kind: 'confirmed' } })
    await press(english, 'Accept')
    await see(english, 'They have confirmed')
  },

  async 'a son switches between his mother’s chart and his own'(t, portal) {
    const { show, answer, asked, announceNotice } = portal
    const son = patient('Tibor Varga', [1, 2])
    const ward = wardOf(son, 'Ilse Varga')
    for (const { subject: account, member, relation } of ward.accounts)
      son.wallet.wards.set({ label: ward.name, account, member, relation, tagKey: newId() })
    const condition = (text) => ({ resourceType: 'Condition', code: { text } })
    const charts = [
      recordOf(ward.accounts[0].subject, condition('Tennis elbow')),
      recordOf(ward.accounts[1].subject, condition('Hay fever'), 2),
      recordOf(son.id, condition('Sprained ankle')),
    ]
    const isAmong = (accounts, { subject }) =>
      accounts.some((each) => toHex(each.subject) === toHex(subject))
    const hersAre = (sharing) => ({ listSharing: ({ wards }) => (wards ? sharing : sharingOf()) })
    const page = await show(son, '/home', {
      syncWards: helped([ward]),
      openChart: (_, { accounts }) => openedChart(charts.filter((each) => isAmong(accounts, each))),
      ...hersAre(sharingOf({})),
    })
    await press(page, 'Switch person')
    const row = page.getByRole('dialog').getByRole('button', { name: ward.name })
    await see(row, /City Hospital and Lakeside Clinic/)
    await row.click()
    await Promise.all([see(page, 'Tennis elbow'), see(page, 'Hay fever')])
    await checkScreen(t, page, 'ward-home')
    t.notMatch(await shownOn(page), /Sprained|your records|could not|went wrong/i)
    t.has((await asked('openChart'))[1], { purpose: 'PWATRNY', capacity: 'guardian' })
    t.same(await page.locator('nav a').evaluateAll((all) => all.map(({ hash }) => hash.slice(2))), [
      'home',
      'records',
      'sharing',
      'activity',
      'emergency',
      'helping',
      'account',
      'more',
    ])

    await switchTo(page, son.name)
    await Promise.all([see(page, 'Sprained ankle'), see(page, 'You are not sharing with anyone')])
    t.notMatch(await shownOn(page), /Ilse|Tennis|Rao/)
    await goTo(page, '/records')
    await see(page, 'From City Hospital')
    await switchTo(page, ward.name)
    await press(page, 'Stop sharing with Dr Rao')
    await see(page.getByRole('dialog'), 'You are acting for Ilse Varga')
    await press(page, 'Cancel')

    await goTo(page, '/sharing/refuse')
    await page.getByRole('button', { name: 'Dr Rao' }).click()
    await checkScreen(t, page, 'ward-refuse')
    const refused = sharingOf({ rules: [ruleOf('deny')], choices: undefined })
    await answer({ refusePerson: EVERYWHERE, ...hersAre(refused) })
    await press(page, 'Yes, refuse')
    await page.getByRole('link', { name: 'Close' }).click()
    await see(page, /Dr Rao .* cannot .*Ilse Varga’s records/)
    const [{ wards }, account] = await asked('refusePerson')
    t.same([wards.length, account], [2, RAO.account])

    const ended = { label: ward.name, holder: { name: ward.name }, member: 1, relation: 0 }
    await answer({ syncWards: helped([], [ended]) })
    await announceNotice()
    await see(page, 'You no longer act for Ilse')
    await see(page, 'Sprained ankle')
    await checkScreen(t, page, 'ward-ended')
  },
}
