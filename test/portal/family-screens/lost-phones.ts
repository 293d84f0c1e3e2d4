// The screens after a lost phone: the desk's, the new phone's, the old phone's and the family's.
import { publicKeysOf } from '../../../client/family/index.ts'
import { toHex } from '../../../client/index.ts'
import { checkScreen, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from '../life/desk-steps.ts'
import { overruleCommand } from '../life/recovery-scene.ts'
import { cardTitled, makeInvitation, typeCode } from '../life/recovery-steps.ts'
import { representativeOf } from './appointing.ts'
import { refusal } from './given-portal.ts'
import { familiesWith } from './helping.ts'
import { ADMINISTRATOR, aged, atDesk, buttonsNamed, CHAIN, familyOf, finding } from './people.ts'
import { locked, newId, newPhone, noticeOf, OFFICER, patient, petitionOf, PROOF } from './people.ts'
import { sharingOf, shownOn, SOON_MS, withHistory, withLocks, withNotices } from './people.ts'

const TESS = atDesk('Tess Quiroga', { birthDate: aged(5), hasJoined: false })
const accessOf = (isLocked) => ({ isLocked, contacts: 0, onlyContacts: false, barredUntilMs: 0 })
const actingOf = (changes, position) => ({
  account: toHex(newId()),
  name: 'Noemi Salcedo',
  sinceMs: Date.now(),
  positions: [{ ward: TESS, role: 'representative', byStaff: true, ...position }],
  isLocked: false,
  isCoveredByName: true,
  ...changes,
})
export const recoveryOf = ({ hex: keys }, changes) => ({
  id: 'request',
  kind: 'recovery',
  state: 'code',
  name: 'Ida Lorenz',
  patient: toHex(newId()),
  keys,
  approvals: [],
  createdMs: Date.now(),
  terms: { birthDate: '1968-02-17', numbers: [] },
  ...changes,
})

/** A new phone that has asked at these hospitals. With `isBack`, it has her accounts again. */
function recovering({ isBack = false, members = [1], isCodeNew = false } = {}) {
  const person = patient('Ida Lorenz', isBack ? members : [])
  if (!isBack) for (const member of members) person.wallet.addRecovery(member)
  const recoveries = person.wallet.relations.map(({ seed }) => ({ seed: toHex(seed) }))
  return { ...person, keyring: { recoveries, isCodeNew } }
}
const STATUS = '/account/recovery'
const statusOf = (getRecoveryStatus) => ({ getRecoveryStatus })
const backWith = (acting) => statusOf({ state: 'completed', hasKeys: true, acting })

export const LOST_PHONES = {
  async 'an officer locks and unlocks an account, and sees what that reaches'(t, portal) {
    const { show, answer, asked } = portal
    const noemi = atDesk('Noemi Salcedo')
    const lockedIs = (isLocked) => ({
      getAccountAccess: accessOf(isLocked),
      listActingAccounts: [actingOf({ isLocked })],
    })
    const page = await show(OFFICER, '/more', {
      ...finding(noemi),
      ...lockedIs(false),
      setAccountLocked: (_, __, { isLocked }) => answer(lockedIs(isLocked)),
    })
    await openAtDesk(page, noemi.name)
    await see(page, `Acts for ${TESS.name}`)
    await press(page, 'Lock the account')
    await see(page, 'The phone still works at other hospitals')
    await checkScreen(t, page, 'lost-phone-lock-question')
    await press(page, 'Yes, lock it')
    await see(page, 'The account is locked')
    await see(page, 'Locked: no phone can read or share with it')
    t.same((await asked('setAccountLocked'))[2], { patient: noemi.account, isLocked: true })
    await checkScreen(t, page, 'lost-phone-locked')
    await press(page, 'Unlock the account')
    await press(page, 'Yes, unlock it')
    await page.getByRole('button', { name: 'Lock the account', exact: true }).waitFor()

    await show(OFFICER, '/more', {
      ...finding(noemi),
      listActingAccounts: [
        actingOf({ isOwn: true }, { ward: { name: 'Anselm Dvorak' }, hasLapsed: true }),
        actingOf({ isLocked: true, isClosedByRecovery: true }, { hasEnded: true }),
      ],
    })
    await openAtDesk(page, noemi.name)
    await see(page, 'Acts for Anselm Dvorak: closed since the recovery')
    await see(page, `Used to act for ${TESS.name}`)
    t.equal(await buttonsNamed(page, 'This is another person'), 0)
    await checkScreen(t, page, 'own-account-desk')
  },

  async 'the desk invites a mother again, and for her child in the same visit'(t, portal) {
    const { show, answer, asked, callsOf } = portal
    const noemi = atDesk('Noemi Salcedo')
    const phone = newPhone()
    const request = recoveryOf(phone, { patient: noemi.account })
    const page = await show(ADMINISTRATOR, '/invite', finding(noemi))
    await page.getByLabel('Name or record number').fill(noemi.name)
    await press(page, 'Find')
    await press(page, `Invite ${noemi.name} again`)
    await checkScreen(t, page, 'recovery-invite')
    const counted = {
      state: 'collecting',
      by: 'officers',
      approvals: [ADMINISTRATOR.account],
      needed: 2,
    }
    await answer({
      listApprovalRequests: [request],
      confirmShortCode: {},
      startPetition: () => answer({ listApprovalRequests: [{ ...request, ...counted }] }),
    })
    await makeInvitation(page)
    t.has((await asked('createInvitation'))[2], { kind: 'recovery', account: noemi.account })
    await typeCode(page, '1234'.repeat(6))
    await see(page, 'That code does not match')
    t.same(callsOf('confirmShortCode'), [])
    await checkScreen(t, page, 'recovery-approve')
    await typeCode(page, phone.code)
    await see(page, '1 of 2 officers have approved')
    t.has((await asked('startPetition'))[1], { aim: 'recovery', keys: phone.keys })

    const acting = actingOf({ isLocked: true, mayInviteAgain: true })
    const earlier = representativeOf({ account: acting.account, name: noemi.name })
    await answer({ listActingAccounts: [acting], listRepresentatives: [earlier] })
    await openAtDesk(page, noemi.name)
    await page.getByRole('button', { name: `Invite again for ${TESS.name}` }).waitFor()
    await checkScreen(t, page, 'lost-phone-invite-for-child')
    await press(page, `Invite again for ${TESS.name}`)
    await page.getByLabel('Proof seen').fill(PROOF)
    await press(page, 'Make the invitation')
    await page.getByLabel('Invitation link', { exact: true }).waitFor()
    t.has((await asked('createInvitation'))[2], {
      kind: 'representative',
      name: noemi.name,
      birthDate: earlier.birthDate,
      patient: { account: TESS.account },
    })
  },

  async 'one hospital locks a carer and reports him, and the other decides'(t, portal) {
    const { show, answer, asked } = portal
    const acting = actingOf({ name: 'Osvaldo Brankov', isCoveredByName: false }, { byStaff: false })
    const { account, name } = acting
    const page = await show(OFFICER, '/desk', {
      listActingAccounts: [acting],
      setActingAccountLocked: () => answer({ listActingAccounts: [{ ...acting, isLocked: true }] }),
      reportLostPhone: [],
    })
    await checkScreen(t, page, 'lost-phone-desk')
    await press(page, 'Find a parent or carer')
    await page.getByLabel('Their name, or the patient whom they help').fill('brankov')
    await press(page, 'Find')
    await see(page, `Acts for ${TESS.name}`)
    t.same((await asked('listActingAccounts'))[2], { text: 'brankov' })
    await press(page, 'Lock this access')
    await press(page, 'Yes, lock it')
    await page.getByLabel('Lakeside Clinic').check()
    await press(page, 'Send the report')
    await see(page, 'Nothing is locked there until')
    t.same((await asked('reportLostPhone'))[2], { account, members: [2] })
    await checkScreen(t, page, 'lost-phone-carer')

    await show(OFFICER, '/approvals', {
      listLostPhoneReports: [{ account, name, sentBy: 2, atMs: Date.now(), acting }],
      setActingAccountLocked: () => answer({ listLostPhoneReports: [] }),
    })
    const report = cardTitled(page, `${name} may have lost a phone`)
    await see(report, `Acts for ${TESS.name}`)
    await checkScreen(t, page, 'lost-phone-report')
    await press(report, 'Lock this access')
    await press(page, 'Yes, lock it')
    await report.waitFor({ state: 'detached' })
    t.same((await asked('setActingAccountLocked'))[2], { account, isLocked: true })
  },

  async 'a patient is asked to confirm a locked or recovered helper again'(t, { asked, check }) {
    const wanda = patient('Wanda Petrak')
    const account = newId()
    const id = toHex(account)
    const names = { [id]: 'Ossie' }
    const representatives = [{ account, level: 'N' }]
    const lapsed = ['representative', 'guardian'].map((role) => ({ role, account: id }))
    const recovered = { representatives, circle: { guardians: [account] }, lapsed }
    const onHome = {
      en: [
        'Someone who acts for you is locked out',
        'One of your emergency contacts is locked out',
        'can no longer read',
      ],
      es: ['Ver quién es y confirmar otra vez', 'ya no puede leer'],
    }
    await check(t, 'own-account-ward-home', onHome, wanda, '/home', {
      getFamily: familyOf(wanda.id, recovered),
      listSharing: sharingOf({ restriction: 'void' }),
    })
    const moved = { en: 'was moved to a new device', es: 'se pasó a un dispositivo nuevo' }
    const page = await check(t, 'own-account-ward-list', moved, wanda, '/representatives', {
      readHospitalFamily: familiesWith(recovered, { names }),
    })
    t.notMatch(await shownOn(page), /Change what/, 'no new level confirms her')

    const isLocked = {
      getFamily: familyOf(wanda.id, { representatives }),
      readLockedHelpers: [id],
      readHospitalFamily: familiesWith({ representatives }, { names, lockedHelpers: [id] }),
      inviteHelper: undefined,
    }
    const words = { es: 'de esta persona está bloqueada en' }
    await check(t, 'lost-phone-ward-list', words, wanda, '/representatives', isLocked)
    await check(t, 'lost-phone-ward-home', { en: onHome.en[0] }, wanda, '/home', isLocked)
    await page.getByRole('link', { name: 'See who, and confirm them again' }).click()
    await see(page, 'Their account is locked at')
    await checkScreen(t, page, 'lost-phone-ward-list')
    await press(page, 'Invite again: Ossie')
    t.has((await asked('inviteHelper'))[1], { name: 'Ossie', replaces: [id] })
  },

  async 'a new phone waits, and sends its request to another hospital'(
    t,
    { answer, asked, check },
  ) {
    const waiting = ({ member }) =>
      member === 1 ? { state: 'code', maySendOn: true } : { state: 'unknown' }
    const phone = recovering()
    await check(
      t,
      'lost-phone-waiting',
      { en: 'every two or three days' },
      phone,
      STATUS,
      statusOf(waiting),
    )
    const page = await check(
      t,
      'lost-phone-waiting',
      { es: 'cada dos o tres días' },
      phone,
      STATUS,
      statusOf(waiting),
    )
    await answer({ extendRecovery: undefined })
    await page.getByLabel('Lakeside Clinic').check()
    await press(page, 'Enviar allí mi solicitud')
    await see(page, 'Aún no se envió')
    const [, , onward] = await asked('extendRecovery')
    t.equal(onward.member, 2)
    t.notSame(onward.keys, publicKeysOf(phone.wallet.keys(0)), 'each hospital gets other keys')

    const stopped = statusOf({ state: 'stopped' })
    await check(t, 'recovery-stopped', { en: 'This request was stopped' }, phone, STATUS, stopped)
  },

  async 'a new phone takes both accounts, and their review follows'(t, { show, answer, asked }) {
    const ids = [newId(), newId()].map(toHex)
    const acting = { locked: 0, open: 0 }
    const done = ({ member }) => ({
      state: 'completed',
      hasKeys: true,
      account: ids[member - 1],
      acting,
    })
    const change = { cause: 'theft', pausedUpTo: 1, guardians: [], representatives: [] }
    const nothing = { guardians: [], representatives: [], answers: [], lifted: [], otherKeys: [] }
    const answers = {
      ...statusOf(done),
      listOpenKeyReviews: [{ at: { member: 1, relation: 0 }, change, ...nothing }],
      confirmKeyChange: () => answer({ listOpenKeyReviews: [] }),
    }
    const phone = recovering({ members: [1, 2], isCodeNew: true })
    const page = await show(phone, STATUS, answers, { language: 'es' })
    await page.getByText('Ya tiene acceso otra vez').nth(1).waitFor()
    await checkScreen(t, page, 'recovery-done')
    await asked('resendPatientNotes')
    const [, copy] = await asked('putWalletCopy')
    t.same(
      copy.wallet.relations.map(({ account }) => account),
      ids,
      'her new code opens both',
    )
    await page.getByRole('link', { name: 'Obtener mi nuevo código' }).click()
    await press(page, 'Ya guardé mi código')
    await see(page, 'Se quitó el acceso a un dispositivo robado')
    await see(page, 'esa persona debe confirmarle otra vez')
    await checkScreen(t, page, 'recovery-review')
    const review = cardTitled(page, 'Revise su cuenta en City Hospital')
    await press(review, 'Todo lo que queda es mío')
    await review.waitFor({ state: 'detached' })
  },

  async 'a new phone says what the old one can still do'(t, { check }) {
    const phone = recovering({ isBack: true })
    const shows = (name, en, es, answers, path = STATUS) =>
      check(t, name, { en, es }, phone, path, answers)
    await shows(
      'lost-phone-namesake',
      'Staff left some access for others open',
      'El personal dejó abierto un acceso',
      backWith({ locked: 1, open: 0, restored: 1 }),
    )
    await shows(
      'lost-phone-back',
      [
        'Your old phone can no longer act for the people you help here',
        'still works at any hospital that is not on this page',
      ],
      'ya no puede actuar por las personas',
      backWith({ locked: 1, open: 0 }),
    )
    const open = backWith({ locked: 1, open: 1 })
    await shows(
      'lost-phone-may-act',
      'Your old phone may still act for someone you help at City Hospital',
      'Puede que su teléfono anterior aún actúe',
      open,
      '/home',
    )
    const page = await shows(
      'lost-phone-still-acts',
      'Your old phone can still act for someone',
      'aún puede actuar por alguien',
      open,
    )
    t.notMatch(await shownOn(page), /can no longer act/)
    await shows(
      'lost-phone-unconfirmed',
      'This hospital has not confirmed',
      'Este hospital no ha confirmado',
      { ...statusOf(refusal('CLIENT_UNREACHABLE')), getAccountRow: {} },
    )
  },

  async 'a contact approves or stops a recovery, also while her own account is locked'(t, portal) {
    const { answer, asked, check } = portal
    const son = patient('Teo Ibarra')
    const { keys, code } = newPhone()
    const subject = newId()
    const petition = petitionOf(subject, { keys, fingerprint: code })
    const words = { en: 'Has Rosa Ibarra lost their phone?' }
    const page = await check(t, 'recovery-contact', words, son, '/home', {
      listWards: [{ subject, member: 2, isGuardian: true }],
      getFamily: familyOf(subject, { petitions: [petition] }),
      listRecoveryKeys: { keys: [keys], name: 'Rosa Ibarra' },
      startPetition: undefined,
      stopPetition: undefined,
    })
    await typeCode(page, code)
    t.same((await asked('startPetition'))[1], { subject, aim: 'recovery', keys })
    async function stop() {
      await answer({ stopPetition: undefined })
      await press(page, 'Stop this request')
      await see(page, 'You have stopped the request')
      t.same((await asked('stopPetition'))[1], petition.id)
    }
    await stop()

    const event = {
      petition: petition.id,
      aim: 'recovery',
      by: 'officers',
      approvals: 1,
      needed: 2,
      readyMs: null,
      untilMs: SOON_MS,
    }
    const approved = noticeOf(subject, 'guardians.approved', event, { account: son.id })
    const isLocked = { en: 'Your own account is locked' }
    await check(
      t,
      'recovery-locked-contact',
      isLocked,
      locked(son),
      '/sharing',
      withNotices(approved),
    )
    await stop()
  },

  async 'a patient whose only account is locked can veto'(t, { answer, asked, check }) {
    const ute = locked(patient('Ute Brandvold'))
    const requests = [
      [
        'locked-veto',
        { en: 'Someone is asking to move your account to a new device' },
        { petitions: [petitionOf(ute.id)] },
      ],
      [
        'locked-attested',
        { en: 'City Hospital has recorded that you have died', es: 'anotó que usted falleció' },
        { attested: true },
      ],
    ]
    for (const [name, words, family] of requests) {
      const page = await check(t, name, words, ute, '/', { getFamily: familyOf(ute.id, family) })
      await answer({ vetoPetitions: () => answer({ getFamily: familyOf(ute.id) }) })
      await press(page, 'Stop this')
      await see(page, 'Stopped. The request has ended.')
      t.equal((await asked('vetoPetitions'))[0].account, ute.account)
    }
  },

  async 'the desk goes on after a thief’s veto'(t, { show, answer, check }) {
    const phone = newPhone()
    const stopped = recoveryOf(phone, { state: 'stopped', overrule: 'needsKey' })
    const page = await show(OFFICER, '/approvals', { listApprovalRequests: [stopped] })
    const command = await page.locator('code').innerText()
    t.equal(command, overruleCommand(CHAIN, stopped))
    await checkScreen(t, page, 'overrule-desk-needs-key', command.match(/[0-9a-f]{64,}/g))

    const signed = { ...stopped, state: 'collecting', overrule: 'signed' }
    const words = { en: 'The governance key has approved' }
    await check(t, 'overrule-desk-signed', words, OFFICER, '/approvals', {
      listApprovalRequests: [signed],
    })
    const listApprovalRequests = [{ ...signed, state: 'waiting', readyMs: SOON_MS }]
    await answer({ confirmShortCode: {}, startPetition: () => answer({ listApprovalRequests }) })
    await typeCode(page, phone.code)
    await see(page, 'Approved with the governance key')
    await checkScreen(t, page, 'overrule-desk-waiting')
  },

  async 'both phones say where an overruled veto stands'(t, { check }) {
    const phone = recovering()
    for (const [name, words, status] of [
      [
        'needs-key',
        { en: 'Your old phone has blocked this request', es: 'bloqueó esta solicitud' },
        { state: 'stopped', overrule: 'needsKey' },
      ],
      [
        'signed',
        {
          en: 'The hospital has given its special approval',
          es: 'El hospital dio su aprobación especial',
        },
        { state: 'collecting', overrule: 'signed' },
      ],
      [
        'waiting',
        { es: 'Su teléfono anterior no puede detener esta solicitud' },
        { state: 'waiting', overrule: 'signed', readyMs: SOON_MS },
      ],
    ])
      await check(t, `overrule-phone-${name}`, words, phone, STATUS, statusOf(status))

    const old = patient('Ida Lorenz', [1, 2])
    const value = familyOf(old.id, { petitions: [petitionOf(old.id, { overrulesVeto: true })] })
    const approved = noticeOf(
      old.id,
      'guardians.approved',
      { aim: 'recovery', approvals: 1, needed: 2 },
      { next: 'check' },
    )
    const answers = { getFamilyEverywhere: [{ member: 1, value }], ...withNotices(approved) }
    const cannot = { en: 'you cannot stop this here', es: 'no puede detener esto aquí' }
    const page = await check(t, 'overrule-old-phone', cannot, old, '/emergency', answers)
    t.equal(await buttonsNamed(page, 'Stop this'), 0)
    await check(t, 'overrule-old-phone-home', { es: 'Vea qué puede hacer' }, old, '/home', answers)
  },

  async 'her trail and her notices tell of locks, vetoes and exports'(t, { check }) {
    const ida = patient('Ida Lorenz')
    const changeOf = (kind) => ({ notice: noticeOf(ida.id, `guardians.${kind}`), actors: [] })
    const words = {
      en: [
        'Jo Weber locked your account.',
        'City Hospital locked your account.',
        'City Hospital unlocked your account.',
        'Jo Weber locked the account of Ossie.',
        'Jo Weber exported the activity lists',
        'or someone using your account, stopped all open requests',
        'The hospital overruled that with its governance key',
        'Someone using your locked account stopped all open requests, except',
      ],
      es: [
        'Jo Weber bloqueó su cuenta.',
        'City Hospital bloqueó su cuenta.',
        'Jo Weber exportó las listas de actividad',
        'o alguien con su cuenta, detuvo todas las solicitudes',
        'El hospital anuló ese veto con su clave de gobernanza',
      ],
    }
    await check(t, 'lost-phone-history', words, ida, '/activity', {
      ...withLocks(
        { action: 'locked', actor: 'Jo Weber' },
        { action: 'locked', actor: 'City Hospital' },
        { action: 'unlocked', actor: 'City Hospital' },
        { action: 'helperLocked', actor: 'Jo Weber', helperName: 'Ossie' },
      ),
      ...withHistory({
        changes: ['vetoed', 'overruleSigned', 'vetoOverruled'].map(changeOf),
        trailExports: [{ ...changeOf('trailsExported'), actors: ['Jo Weber'] }],
      }),
    })
    const unlocked = withNotices(noticeOf(ida.id, 'guardians.lockChanged', { isLocked: false }))
    const told = { en: 'Your account was unlocked.', es: 'Se desbloqueó su cuenta.' }
    await check(t, 'commands-notices', told, ida, '/emergency', unlocked)
  },
}
