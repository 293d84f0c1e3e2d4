// The events of a life, in Chromium against a real network. STELE_LIFE_ONLY is a pattern that
// chooses cases by their titles.
import t from 'tap'
import { startBrowser } from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { startSmtp } from '../outside/smtp.ts'
import { playOneLife } from './life/one-life.ts'
import { playMailEvents } from './life/mail-events.ts'
import { showMailFailure } from './life/mail-failure.ts'
import { playMessages, useMailServer } from './life/mail-messages.ts'
import { lostStaffDevice, walletFiles } from './life/either-way-in.ts'
import { trailAndCopy } from './life/trail-and-copy.ts'
import { showCommands } from './life/commands-in-trail.ts'
import { nameStaff } from './life/named-staff.ts'
import { chooseOnPaper } from './life/paper-signed-choices.ts'
import { guardRecovery } from './life/recovery-guards.ts'
import { overruleThief, vetoWhileLocked } from './life/recovery-overrule.ts'
import { recoverAtTwoHospitals } from './life/recovery-two-hospitals.ts'
import { loseMothersPhone } from './life/lost-phone-mother.ts'
import { lockCarers } from './life/lost-phone-carers.ts'
import { recoverOwnAccount } from './life/lost-phone-own-account.ts'
import { guardLocks } from './life/lost-phone-guards.ts'
import { actForChildren } from './life/appoint-children.ts'
import {
  includeNewDocument,
  includeNothingElse,
  includeUnseen,
  seeChildsMedicines,
} from './life/closed-by-default.ts'
import { guardAppointments } from './life/appoint-guards.ts'
import { endAppointments } from './life/appoint-ending.ts'
import { actForAnother } from './life/switch-acting-for-another.ts'
import { hideAboveLevel } from './life/limited-representative.ts'
import { inviteAgain } from './life/switch-inviting-again.ts'
import { confirmColleagues } from './life/new-colleagues.ts'
import { takeOverAsContact } from './life/appoint-contact.ts'
import { seeWhatIsNew } from './home-news-steps.ts'

/** Each case takes `(t, scene)`, and makes the patients that it changes. */
const CASES = {
  'one life': playOneLife,
  'people are told by e-mail': playMessages,
  'e-mail survives outages, and follows a change of keys': playMailEvents,
  'the outbox says why the mail server refuses': showMailFailure,
  'either way in: a wallet file opens, and is saved': walletFiles,
  'either way in: a doctor loses her device': lostStaffDevice,
  'a privacy officer reads the trail, and copies are printed': trailAndCopy,
  'the trail names staff, and nobody joins as a young child': nameStaff,
  'the trail shows what commands and programs do': showCommands,
  'an appointment for two sisters, until one takes over': actForChildren,
  'the guards of an appointment': guardAppointments,
  'every appointment can end': endAppointments,
  'a contact vetoes a carer, and takes over': takeOverAsContact,
  'closed by default: a parent sees her child’s medicines': seeChildsMedicines,
  'closed by default: a patient includes a new document': includeNewDocument,
  'closed by default: including a document opens nothing else': includeNothingElse,
  'closed by default: a limited representative notices no inclusion': includeUnseen,
  'Home leads with what is new': seeWhatIsNew,
  'officers record choices on paper': chooseOnPaper,
  'a patient appoints her son, and names a neighbour': actForAnother,
  'a limited representative sees nothing above his level': hideAboveLevel,
  'inviting a helper again keeps what she closed': inviteAgain,
  'a recovery at two hospitals': recoverAtTwoHospitals,
  'a lost phone: a mother gets her child back in one visit': loseMothersPhone,
  'a lost phone: a carer without a chart, at two hospitals': lockCarers,
  'a lost phone: a daughter helps with her own account': recoverOwnAccount,
  'a lost phone: namesakes, commands and restarts': guardLocks,
  'the guards of a recovery': guardRecovery,
  'a recovery goes on after a thief’s veto': overruleThief,
  'a patient whose only account is locked can veto': vetoWhileLocked,
  'the guards of a recovery by new colleagues': confirmColleagues,
}

const only = new RegExp(process.env['STELE_LIFE_ONLY'] ?? '')

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 2 })
const smtp = await startSmtp(t)
await useMailServer(net, smtp)
await startBrowser(t)

for (const [title, play] of Object.entries(CASES).filter(([each]) => only.test(each))) {
  await t.test(title, { timeout: 900_000 }, async (t) => {
    await play(t, { net, smtp, openDevice: await startBrowser(t) })
  })
}
