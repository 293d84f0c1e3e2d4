// The screens on which officers record and approve a choice that a patient has signed on paper.
import { toHex } from '../../../client/index.ts'
import { copyPurposeId } from '../../../primitives/calls/copies.ts'
import { checkScreen, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from '../life/desk-steps.ts'
import { ADMINISTRATOR, atDesk, buttonsNamed, finding, newId, OFFICER, patient } from './people.ts'
import { RAO, ruleOf, sharingOf, shownOn, SOON_MS, USUAL_CHOICES } from './people.ts'

const ROSA = atDesk('Rosa Quiroga', { birthDate: '1938-03-09', hasJoined: false })
const TO_RAO = { account: toHex(RAO.account) }
const effectOf = (kind, terms) => ({ kind, adds: [terms], ends: [], leavesRefusals: false })
const CONSENT = effectOf('consent', {
  rules: [ruleOf('permit')],
  choices: { ...USUAL_CHOICES, topics: ['mental-health'] },
})
const ABOUT_HIV = { levels: [], classes: [], meanings: [{ kind: 'topic', value: 'HIV' }] }
const HIV_REFUSED = { rules: [ruleOf('deny', { conditions: [ABOUT_HIV] })] }
export const COPY_ALLOWED = {
  rules: [
    ruleOf('permit', {
      actors: [{ kind: 'member', member: 1 }],
      localPurposes: [toHex(copyPurposeId('records'))],
      untilMs: SOON_MS,
    }),
  ],
}
const PROPOSAL = {
  ...CONSENT,
  id: 'choice',
  patient: ROSA,
  officer: ADMINISTRATOR.account,
  timeMs: Date.now(),
}

async function openDesk({ show }, answers) {
  const page = await show(ADMINISTRATOR, '/more', {
    ...finding(ROSA),
    recordPaperChoice: undefined,
    ...answers,
  })
  await openAtDesk(page, ROSA.name)
  return page
}

async function recordSigned(page) {
  await page.getByLabel('the patient signed this form').check()
  await press(page, 'Record the choice')
  await press(page, 'Done')
}

export const ON_PAPER = {
  async 'an officer records a consent, and another approves it'(t, portal) {
    const { show, answer, asked, callsOf } = portal
    const page = await openDesk(portal, { draftPaperChoice: effectOf('consent', COPY_ALLOWED) })
    await press(page, 'Record a request for a copy')
    await see(page, 'A privacy officer of City Hospital can copy all your records for you')
    t.same((await asked('draftPaperChoice'))[3], { to: 'allowCopy', member: 1 })
    await press(page, 'Back')

    await answer({ draftPaperChoice: CONSENT })
    await press(page, 'Record a consent')
    await page.getByRole('button', { name: 'Dr Rao' }).click()
    await page.getByLabel('Mental health').check()
    await checkScreen(t, page, 'paper-questions')
    await press(page, 'Next')
    await see(
      page,
      'Dr Rao (Lakeside Clinic) can read all kinds of record. This includes mental health.',
    )
    t.has((await asked('draftPaperChoice'))[3], {
      to: 'share',
      grantee: TO_RAO,
      topics: ['mental-health'],
    })
    await page.getByLabel('Español').check()
    await see(page, /puede leer.*salud mental/)
    await press(page, 'Record the choice')
    await see(page, 'Tick the box once the patient has signed.')
    t.same(callsOf('recordPaperChoice'), [])
    await checkScreen(t, page, 'paper-form')
    await page.emulateMedia({ media: 'print' })
    const printed = await shownOn(page)
    await page.emulateMedia({ media: null })
    t.match(printed, /^Usted decide.*Rosa Quiroga.*por el hospital$/s)
    const obstacle = 'the officer who recorded a choice cannot approve it'
    await answer({ listPaperChoices: { inForce: [], waiting: [{ ...PROPOSAL, obstacle }] } })
    await recordSigned(page)
    t.same((await asked('recordPaperChoice'))[1], CONSENT)
    await see(page, 'The officer who recorded a choice cannot approve it')
    t.equal(await buttonsNamed(page, 'Approve this choice'), 0)

    await show(OFFICER, '/approvals', {
      listPaperProposals: { waiting: [PROPOSAL] },
      decidePaperChoice: undefined,
    })
    await see(page, `Signed choice of ${ROSA.name}`)
    await see(page, 'This includes mental health.')
    await checkScreen(t, page, 'paper-approval')
    await page.getByLabel('I saw the signed form').check()
    await press(page, 'Approve this choice')
    await see(page, 'Approved. It holds from now on.')
    t.same((await asked('decidePaperChoice')).slice(1), ['choice', true])
    t.equal((await asked('introducePaperPatient'))[2], ROSA.account)
  },

  async 'an officer records refusals, and prints the emergency card'(t, portal) {
    const { answer, asked } = portal
    const page = await openDesk(portal, { draftPaperChoice: effectOf('refusal', HIV_REFUSED) })
    await press(page, 'Record a refusal')
    await press(page, 'Next')
    await page.getByRole('button', { name: 'Dr Rao' }).click()
    await page.getByLabel('Only some topics').check()
    await page.getByLabel('HIV').check()
    await checkScreen(t, page, 'paper-refusal')
    await press(page, 'Next')
    await see(page, 'This also holds for staff who treat you.')
    t.same((await asked('draftPaperChoice'))[3], { to: 'refuse', grantee: TO_RAO, topics: ['hiv'] })
    const inForce = [{ ...HIV_REFUSED, consents: ['refusal'], status: 'refusal' }]
    await answer({
      listPaperChoices: { inForce, waiting: [] },
      draftPaperChoice: effectOf('refusal', { rules: [], emergency: 'optOut' }),
      notePrinting: true,
    })
    await recordSigned(page)
    await see(page, 'cannot use your records about HIV')
    await checkScreen(t, page, 'paper-desk')

    await press(page, 'Record an emergency choice')
    await page.getByLabel('Nothing: no emergency access').check()
    await checkScreen(t, page, 'paper-emergency')
    await press(page, 'Next')
    await recordSigned(page)
    t.same((await asked('draftPaperChoice'))[3], { to: 'optOut' })
    await press(page, 'Print the emergency card')
    await page.getByRole('img', { name: 'emergency card' }).waitFor()
    t.has((await asked('notePrinting'))[1], { what: 'card' })
    await checkScreen(t, page, 'paper-card')
  },

  async 'she finds her choices once she has joined'(t, { show, check }) {
    const rosa = patient(ROSA.name)
    const step = (changes) => ({
      transaction: newId(),
      timeMs: Date.now(),
      step: 'recorded',
      kind: 'refusal',
      officerName: 'Kim Adler',
      ...changes,
    })
    const words = [
      'Kim Adler recorded your signed choice to refuse access (Dr Rao).',
      'to refuse access in an emergency.',
    ]
    const listPaperSteps = [step({ aboutName: 'Dr Rao' }), step({ isForEmergencies: true })]
    await check(t, 'paper-activity', { en: words }, rosa, '/activity', { listPaperSteps })
    const listSharing = sharingOf({ ...HIV_REFUSED, choices: undefined })
    await see(await show(rosa, '/sharing', { listSharing }), 'cannot use your records about HIV')
  },
}
