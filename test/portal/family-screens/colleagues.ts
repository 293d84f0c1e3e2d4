// The screens on which an administrator confirms a colleague, or replaces her lost account.
import { toHex } from '../../../client/index.ts'
import { checkScreen, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { askForCopy, openAtDesk } from '../life/desk-steps.ts'
import { typeCode } from '../life/recovery-steps.ts'
import { refusal } from './given-portal.ts'
import { GOVERNANCE_FILE, PASSPHRASE } from './governance-file.ts'
import { recoveryOf } from './lost-phones.ts'
import { ADMINISTRATOR, atDesk, finding, newId, newPhone, OFFICER } from './people.ts'

const failing = (result) => refusal('CLIENT_TX_FAILED', { result })
const newcomerOf = (name, needsKey) => ({
  account: toHex(newId()),
  name,
  invitedBy: 'Kim Adler',
  needsKey,
})

async function saveWithKey(page) {
  await page.getByLabel('Governance key file').setInputFiles(GOVERNANCE_FILE)
  await page.locator('input[type=password]').fill(PASSPHRASE)
  await press(page, 'Save')
}

export const COLLEAGUES = {
  async 'a new colleague counts once somebody has confirmed her'(t, { show, answer, asked }) {
    const phone = newPhone()
    const [tove, ulf] = [newcomerOf('Tove Ekdal', false), newcomerOf('Ulf Ekdal', true)]
    const page = await show(ADMINISTRATOR, '/approvals', {
      listApprovalRequests: [recoveryOf(phone)],
      listNewcomers: [tove, ulf],
      confirmShortCode: {},
      startPetition: failing('PERSON_UNCONFIRMED'),
      confirmNewcomer: undefined,
    })
    await typeCode(page, phone.code)
    await see(page, 'an invited colleague counts as the inviter')
    await checkScreen(t, page, 'new-colleagues')
    await press(page, 'Confirm Tove Ekdal')
    await see(page, 'They now count as a second person.')
    t.strictSame((await asked('confirmNewcomer'))[1], {
      account: tove.account,
      governanceKey: undefined,
    })

    await answer({ confirmNewcomer: failing('CONFIRMER_INVALID') })
    await press(page, 'Confirm Ulf Ekdal with the governance key')
    await press(page, 'Save')
    await see(page, 'only with your own hospital’s governance key')
    await answer({ confirmNewcomer: undefined })
    await saveWithKey(page)
    await page.getByText('They now count as a second person.').nth(1).waitFor()
    t.match((await asked('confirmNewcomer'))[1], { account: ulf.account, governanceKey: Object })
  },

  async 'an officer whom nobody has confirmed makes no copy'(t, { show, callsOf }) {
    const alma = atDesk('Alma Ferro')
    const page = await show(OFFICER, '/more', {
      ...finding(alma),
      listNewcomers: [{ account: OFFICER.account }],
      readMergedChart: refusal('CLIENT_ACCESS_DENIED'),
    })
    await openAtDesk(page, alma.name)
    await askForCopy(page)
    await see(page, 'once your account is confirmed')
    t.same(callsOf('readMergedChart'), [])
    await checkScreen(t, page, 'copy-unconfirmed')
  },

  async 'an administrator replaces a lost account, and passes on its consents'(t, portal) {
    const { show, answer, asked } = portal
    const [old, next] = [newId(), newId()].map(toHex)
    const accountOf = (account, accounts, changes) => ({
      account,
      accounts,
      name: 'Dr Ines Falk',
      kind: 'clinician',
      signIn: 'none',
      usesConsentsOf: [],
      ...changes,
    })
    const listing = (...staff) => ({
      searchStaff: { staff, total: staff.length },
      getStaffPerson: staff,
    })
    const replaced = (usesConsentsOf) =>
      listing(
        accountOf(old, [old, next], { suspended: true }),
        accountOf(next, [old, next], { usesConsentsOf }),
      )
    const page = await show(ADMINISTRATOR, '/staff', listing(accountOf(old, [old])))
    const row = page.getByRole('button', { name: 'Dr Ines Falk' })
    await row.click()
    await press(page, 'Lost their device')
    await checkScreen(t, page, 'staff-lost')
    await answer({ ...replaced([]), linkStaff: () => answer(replaced([old])) })
    await press(page, 'Shut the old account and invite')
    t.has((await asked('createInvitation'))[2], { kind: 'staff', replaces: old })

    await press(page, 'Done')
    await press(page, 'Back')
    await row.getByText('Consents not passed on').click()
    await see(page, 'do not hold for this one yet')
    await checkScreen(t, page, 'staff-pass-on')
    await press(page, 'Pass on the consents')
    await saveWithKey(page)
    await see(page, 'Saved.')
    t.match((await asked('linkStaff'))[2], { account: next, other: old, governanceKey: Object })
  },
}
