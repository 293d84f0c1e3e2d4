// The variants of the events of a life, with the functions that the screens call, on one network.
// family-screens.browser.ts checks what the screens make of the answers. STELE_LIFE_ONLY is a
// pattern that chooses cases by their titles.
import t from 'tap'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { startSmtp } from '../outside/smtp.ts'
import { actForChild } from './life/appoint-children.ts'
import { takeOverAsContact, vetoCarer } from './life/appoint-contact.ts'
import { endChosenCarer, giveNotice } from './life/appoint-ending.ts'
import { guardAppointments } from './life/appoint-guards.ts'
import * as closed from './life/closed-by-default.ts'
import { showCommands } from './life/commands-in-trail.ts'
import { findNews } from './life/home-news.ts'
import { hideAboveLevel } from './life/limited-representative.ts'
import { lockCarers } from './life/lost-phone-carers.ts'
import { guardLocks } from './life/lost-phone-guards.ts'
import { recoverOwnAccount } from './life/lost-phone-own-account.ts'
import { replaceStaffAccount } from './life/lost-staff-device.ts'
import { playMailEvents } from './life/mail-events.ts'
import { showMailFailure } from './life/mail-failure.ts'
import { holdInOutbox, playMessages, useMailServer } from './life/mail-messages.ts'
import { nameStaff } from './life/named-staff.ts'
import { confirmColleagues } from './life/new-colleagues.ts'
import { chooseOnPaper } from './life/paper-signed-choices.ts'
import { guardRecovery } from './life/recovery-guards.ts'
import { overruleThief, vetoWhileLocked } from './life/recovery-overrule.ts'
import { recoverAtTwoHospitals } from './life/recovery-two-hospitals.ts'
import { actForAnother } from './life/switch-acting-for-another.ts'
import { inviteAgain } from './life/switch-inviting-again.ts'
import { trailAndCopy } from './life/trail-and-copy.ts'

/** Each case takes `(t, scene)`, and makes the patients that it changes. */
const CASES = {
  'people are told by e-mail': playMessages,
  'e-mail survives outages, and follows a change of keys': playMailEvents,
  'the outbox says why the mail server refuses': showMailFailure,
  'a doctor who lost her device gets her consents with the governance key': replaceStaffAccount,
  'a privacy officer finds a merged patient, and copies her chart': trailAndCopy,
  'the trail names staff, and nobody joins as a young child': nameStaff,
  'the trail shows what commands and programs do': showCommands,
  'a mother acts for her child at two hospitals': actForChild,
  'the guards of an appointment': guardAppointments,
  'two officers end a carer whom the patient chose': endChosenCarer,
  'a stored appointment for a child gets notice': giveNotice,
  'a patient vetoes a carer': vetoCarer,
  'a contact vetoes a carer, and takes over': takeOverAsContact,
  'closed by default: a parent sees her child’s medicines': closed.seeChildsMedicines,
  'closed by default: a patient includes a new document': closed.includeNewDocument,
  'closed by default: including a document opens nothing else': closed.includeNothingElse,
  'closed by default: a limited representative notices no inclusion': closed.includeUnseen,
  'Home learns what is new, and what is ordinary': findNews,
  'officers record choices on paper': chooseOnPaper,
  'a patient appoints her son, and names a neighbour': actForAnother,
  'a limited representative sees nothing above his level': hideAboveLevel,
  'inviting a helper again keeps what she closed': inviteAgain,
  'a recovery at two hospitals': recoverAtTwoHospitals,
  'a lost phone: a carer without a chart, at two hospitals': lockCarers,
  'a lost phone: a daughter helps with her own account': recoverOwnAccount,
  'a lost phone: namesakes, commands and restarts': guardLocks,
  'the guards of a recovery': guardRecovery,
  'a recovery goes on after a thief’s veto': overruleThief,
  'a patient whose only account is locked can veto': vetoWhileLocked,
  'the guards of a recovery by new colleagues': confirmColleagues,
}
const STAFF = ['adler', 'weber', 'haas', 'moreau', 'rao']
const LONG = { timeout: 900_000 }

const only = new RegExp(process.env['STELE_LIFE_ONLY'] ?? '')

t.setTimeout(0)
// One case kills the first gateway, which therefore has a process of its own.
const net = await startOwnNetwork(t, { members: 2, hosts: new ServiceHosts(['gateway 1']) })
const smtp = await startSmtp(t)
const scene = { net, smtp }
for (const name of STAFF) scene[name] = await net.person(name)

await t.test('without a mail server, the outbox holds a message', LONG, (t) =>
  holdInOutbox(t, scene),
)
await useMailServer(net, smtp)
for (const [title, play] of Object.entries(CASES).filter(([each]) => only.test(each)))
  await t.test(title, LONG, (t) => play(t, scene))
