// The screens on which staff invite, approve and end a parent or representative.
import { toHex } from '../../../client/index.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { checkScreen, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { fillRepresentative, takeLink } from '../life/appoint-steps.ts'
import { openAtDesk } from '../life/desk-steps.ts'
import { typeCode } from '../life/recovery-steps.ts'
import { ADMINISTRATOR, aged, atDesk, buttonsNamed, familyOf, finding } from './people.ts'
import { linkTo, newId, newPhone, OFFICER, PROOF, shownOn, SOON_MS } from './people.ts'

const MOTHER = { name: 'Rosa Keller', birthDate: '1988-09-10' }
const BY_ADLER = { account: ADMINISTRATOR.account, name: ADMINISTRATOR.name }
export const GROUNDS = {
  relationship: 'parent',
  proof: PROOF,
  level: 'V',
  invitedBy: BY_ADLER,
  invitedMs: Date.now(),
}
export const representativeOf = (changes) => ({
  ...MOTHER,
  account: toHex(newId()),
  state: 'acting',
  level: 'V',
  byStaff: true,
  grounds: GROUNDS,
  ...changes,
})

async function invitePatient(page, name, birthDate) {
  await press(page, 'Invite a patient')
  await page.getByLabel('Full name').fill(name)
  await page.getByLabel('Date of birth').fill(birthDate)
}

export const APPOINTING = {
  async 'staff turn a child’s invitation into a parent’s'(t, { show, asked }) {
    const page = await show(ADMINISTRATOR, '/invite')
    const child = { name: 'Tess Keller', birthDate: aged(14) }
    await invitePatient(page, child.name, child.birthDate)
    await press(page, 'Invite a parent instead')
    await fillRepresentative(page, MOTHER)
    await checkScreen(t, page, 'invite-parent')
    await takeLink(page)
    t.same((await asked('createInvitation'))[2], {
      kind: 'representative',
      ...MOTHER,
      patient: child,
      relationship: 'parent',
      proof: PROOF,
      level: 'N',
    })
  },

  async 'the desk says that a young child’s invitation is only for a parent'(t, { show }) {
    const made = { kind: 'patient', name: 'Pim Ferro', link: linkTo('join'), expiresMs: SOON_MS }
    const createInvitation = { ...made, isOnlyForRepresentative: true }
    const page = await show(ADMINISTRATOR, '/invite', { createInvitation })
    await invitePatient(page, made.name, aged(2))
    await press(page, 'Make the invitation')
    await see(page, 'too young for their own account')
    await checkScreen(t, page, 'invite-young-child')
  },

  async 'the form offers the level and the end that fit the child’s age'(t, { show, asked }) {
    const page = await show(ADMINISTRATOR, '/invite')
    const born = (date) => page.getByLabel('Patient’s date of birth').fill(date)
    const daysAgo = (days) => new Date(Date.now() - days * DAY_MS).toISOString().slice(0, 10)
    async function begin(date) {
      await press(page, 'Invite a parent or representative')
      await page.getByLabel('Patient’s full name').fill('Nils Keller')
      await born(date)
      await fillRepresentative(page, MOTHER)
    }
    async function submit() {
      await takeLink(page)
      return (await asked('createInvitation'))[2]
    }
    await begin(daysAgo(11.9 * 365.25))
    await see(page, 'the level soon falls to ordinary records, and may do so at once')
    await checkScreen(t, page, 'child-level-falling')
    await born(aged(8))
    await see(page, 'They will see every medicine')
    t.notMatch(await shownOn(page), /soon falls/)
    await checkScreen(t, page, 'child-level-preselected')
    t.has(await submit(), { level: 'V' })

    await begin(aged(8))
    await page.getByLabel('Ordinary records only').check()
    await see(page, 'such as rescue diazepam')
    await checkScreen(t, page, 'child-level-lower')
    t.has(await submit(), { level: 'N' })

    await begin(daysAgo(17 * 366 + 20))
    await page.getByLabel('Legal representative or carer').check()
    await see(page, 'An appointment for a child ends by itself')
    await checkScreen(t, page, 'invite-for-adulthood')
    await page.getByLabel('Go on after the patient turns 18').check()
    t.has(await submit(), { relationship: 'legal', level: 'N', forAdulthood: true })
  },

  async 'an appointment needs proof, and its approver sees the grounds'(t, portal) {
    const { show, answer, asked } = portal
    const withGrounds = (grounds) => [
      {
        id: 'request',
        kind: 'representative',
        state: 'code',
        name: MOTHER.name,
        patient: toHex(newId()),
        keys: newPhone().hex,
        approvals: [],
        needed: 1,
        createdMs: Date.now(),
        terms: { ...MOTHER, patient: { name: 'Uma Keller', birthDate: aged(5) }, grounds },
      },
    ]
    const page = await show(ADMINISTRATOR, '/approvals', { listApprovalRequests: withGrounds() })
    await page.getByLabel('Proof seen').fill(PROOF)
    await checkScreen(t, page, 'record-proof')
    await answer({ recordGrounds: undefined, listApprovalRequests: withGrounds(GROUNDS) })
    await press(page, 'Record the proof')
    t.has((await asked('recordGrounds'))[2], { id: 'request', proof: PROOF, level: 'V' })
    await page.getByRole('button', { name: 'Confirm the code' }).waitFor()

    await show(OFFICER, '/approvals', {
      listApprovalRequests: withGrounds({ ...GROUNDS, relationship: 'legal', forAdulthood: true }),
      listRepresentatives: [representativeOf({ name: 'Paul Moser', state: 'ended' })],
    })
    await see(page, 'Earlier appointments have ended: Paul Moser')
    await see(page, 'Also after the 18th birthday')
    await checkScreen(t, page, 'approve-appointment')
  },

  async 'an officer approves a patient’s taking over with her code'(t, { show, asked }) {
    const { hex: keys, code } = newPhone()
    const terms = { birthDate: aged(14), invitedBy: ADMINISTRATOR.account }
    const request = { id: 'request', kind: 'takeover', state: 'code', name: 'Tess Keller', keys }
    const page = await show(OFFICER, '/approvals', {
      listApprovalRequests: [{ ...request, terms, approvals: [], createdMs: Date.now() }],
      confirmShortCode: {},
    })
    await see(page, 'Tess Keller asks to take over')
    await typeCode(page, code)
    t.same((await asked('confirmShortCode'))[2], { id: 'request', code })
  },

  async 'the desk ends an appointment, and invites again after a lost phone'(t, portal) {
    const { show, asked, callsOf } = portal
    const uma = atDesk('Uma Keller', { birthDate: aged(5), hasJoined: false })
    const mother = representativeOf()
    const answers = { ...finding(uma), listRepresentatives: [mother], endRepresentative: undefined }
    const page = await show(ADMINISTRATOR, '/more', answers)
    await openAtDesk(page, uma.name)
    await see(page, PROOF)
    await see(page, 'gives consents for this patient')
    t.equal(await buttonsNamed(page, 'Record a consent'), 0)
    await checkScreen(t, page, 'desk-representatives')
    await press(page, `End the appointment of ${MOTHER.name}`)
    await press(page, 'Cancel')
    t.same(callsOf('endRepresentative'), [])
    await press(page, `Lost their phone: ${MOTHER.name}`)
    await press(page, 'Yes, end it')
    const ending = { patient: uma.account, account: mother.account, voidsConsents: false }
    t.same((await asked('endRepresentative'))[2], ending)
    t.equal(await page.getByLabel('Representative’s full name').inputValue(), MOTHER.name)
    t.equal(await page.getByLabel('Representative’s date of birth').inputValue(), MOTHER.birthDate)

    const noticed = { kind: 'noticed', patient: uma.account, patientName: uma.name }
    await show(ADMINISTRATOR, '/desk', {
      ...answers,
      listAppointmentsToReview: {
        items: [{ ...mother, ...uma, ...noticed, name: MOTHER.name, endsMs: SOON_MS }],
      },
      listRepresentatives: [{ ...mother, endsMs: SOON_MS }],
    })
    await see(page, `${MOTHER.name} was appointed for a child`)
    await checkScreen(t, page, 'desk-review')
    await page.getByRole('button', { name: uma.name }).click()
    await see(page, 'This appointment was made for a child, and ends on')
    await checkScreen(t, page, 'desk-end-notice')
    await press(page, `End the appointment of ${MOTHER.name}`)
    await press(page, 'Yes, end it')
    await see(page, 'The appointment has ended')
    t.same((await asked('endRepresentative'))[2], ending)
  },

  async 'two officers end a carer whom the patient chose'(t, { show, answer, asked }) {
    const greta = atDesk('Greta Holm')
    const chosen = representativeOf({ name: 'Lars Holm', byStaff: false, grounds: undefined })
    const approved = [{ ...chosen, endApproval: { officer: BY_ADLER, voidsConsents: true } }]
    const approve = 'Approve the end of the appointment of Lars Holm'
    const page = await show(ADMINISTRATOR, '/more', {
      ...finding(greta),
      listRepresentatives: [chosen],
    })
    await openAtDesk(page, greta.name)
    await press(page, approve)
    await page.getByLabel('Also stop all that they have shared').check()
    await checkScreen(t, page, 'officers-end-first')
    await answer({ approveAppointmentEnd: { hasEnded: false }, listRepresentatives: approved })
    await press(page, 'Yes, approve it')
    await see(page, 'Kim Adler has approved the end')
    t.equal(await buttonsNamed(page, approve), 0)
    const [, { subject, representative, voidsConsents }] = await asked('approveAppointmentEnd')
    t.same(
      [toHex(subject), toHex(representative), voidsConsents],
      [greta.account, chosen.account, true],
    )

    await show(OFFICER, '/more', { ...finding(greta), listRepresentatives: approved })
    await openAtDesk(page, greta.name)
    await see(page, 'Kim Adler has approved the end')
    await checkScreen(t, page, 'officers-end-waiting')
    await press(page, approve)
    await see(page, 'The first officer chose to also stop')
    await answer({ approveAppointmentEnd: { hasEnded: true }, listRepresentatives: [] })
    await press(page, 'Yes, end it')
    await see(page, 'The appointment has ended')
    await see(page, 'Nobody acts for this patient')
  },

  async 'an officer attests death or incapacity'(t, { show, answer, asked }) {
    const hugo = atDesk('Hugo Stamm')
    const familyWith =
      (attested) =>
      (_, { subject }) =>
        familyOf(subject, { circle: {}, attested })
    const page = await show(OFFICER, '/more', { ...finding(hugo), getFamily: familyWith(false) })
    await openAtDesk(page, hugo.name)
    await press(page, 'Attest death or incapacity')
    await answer({ setAttestation: undefined, getFamily: familyWith(true) })
    await press(page, 'Yes, attest it')
    await see(page, 'The hospital has attested it')
    t.same((await asked('setAttestation'))[2], { patient: hugo.account, attested: true })
    await checkScreen(t, page, 'desk-attestation')
  },
}
