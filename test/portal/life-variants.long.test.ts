// The variants of the events of a life, with the functions that the screens call, on one network.
// family-screens.browser.ts checks what the screens make of the answers. STELE_LIFE_ONLY is a
// pattern that chooses cases by their titles.
import t from 'tap'
import { CommandLine } from '../helpers/command-lines.ts'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { startSmtp } from '../outside/smtp.ts'
import { actForChild } from './life/appoint-children.ts'
import { takeOverAsContact, vetoCarer } from './life/appoint-contact.ts'
import { endChosenCarer, giveNotice } from './life/appoint-ending.ts'
import { guardAppointments, guardOfficers, replaceLostPhone } from './life/appoint-guards.ts'
import * as closed from './life/closed-by-default.ts'
import { openByProgram, showCommands } from './life/commands-in-trail.ts'
import { findNews } from './life/home-news.ts'
import { hideAboveLevel } from './life/limited-representative.ts'
import { lockCarers } from './life/lost-phone-carers.ts'
import { guardLocks, guardRestore } from './life/lost-phone-guards.ts'
import { recoverOwnAccount } from './life/lost-phone-own-account.ts'
import { replaceStaffAccount } from './life/lost-staff-device.ts'
import { playMailEvents } from './life/mail-events.ts'
import { showMailFailure } from './life/mail-failure.ts'
import { holdInOutbox, playMessages, useMailServer } from './life/mail-messages.ts'
import { guardChildren, nameStaff } from './life/named-staff.ts'
import { confirmColleagues } from './life/new-colleagues.ts'
import { chooseOnPaper } from './life/paper-signed-choices.ts'
import { guardRecovery } from './life/recovery-guards.ts'
import { overruleThief, vetoWhileLocked } from './life/recovery-overrule.ts'
import { recoverAtTwoHospitals } from './life/recovery-two-hospitals.ts'
import { actForAnother } from './life/switch-acting-for-another.ts'
import { inviteAgain } from './life/switch-inviting-again.ts'
import { trailAndCopy } from './life/trail-and-copy.ts'

/**
 * Each case takes `(t, scene)`, and makes the patients that it changes. These restart a gateway or
 * change the staff, so they run one at a time. They come first, because a gateway checks every
 * appointment at its start.
 */
const ALONE = {
  'e-mail survives outages, and follows a change of keys': playMailEvents,
  'the outbox says why the mail server refuses': showMailFailure,
  'a doctor who lost her device gets her consents with the governance key': replaceStaffAccount,
  'a privacy officer finds a merged patient, and copies her chart': trailAndCopy,
  'the trail names staff': nameStaff,
  'the trail shows what commands do': showCommands,
  'the guards of an appointment': guardAppointments,
  'a stored appointment for a child gets notice': giveNotice,
  'a lost phone: a gateway that was down, and is restored': guardRestore,
  'the guards of a recovery': guardRecovery,
  // It does neither, but its reminder must go out within the recovery's delay.
  'a recovery goes on after a thief’s veto': overruleThief,
  'the guards of a recovery by new colleagues': confirmColleagues,
}
/** These run side by side, so they share their waits and their blocks. The longest come first. */
const TOGETHER = {
  'a lost phone: namesakes and commands': guardLocks,
  'a lost phone: a daughter helps with her own account': recoverOwnAccount,
  'a recovery at two hospitals': recoverAtTwoHospitals,
  'a lost phone: a carer without a chart, at two hospitals': lockCarers,
  'people are told by e-mail': playMessages,
  'the trail shows what programs do': openByProgram,
  'an officer acts neither in his own case nor against a refusal': guardOfficers,
  'a new appointment replaces that of a lost phone': replaceLostPhone,
  'nobody joins as a young child': guardChildren,
  'a mother acts for her child at two hospitals': actForChild,
  'two officers end a carer whom the patient chose': endChosenCarer,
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
  'a patient whose only account is locked can veto': vetoWhileLocked,
}
const CASES_AT_ONCE = 5
const STAFF = ['adler', 'weber', 'haas', 'moreau', 'rao']
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 900_000 })

const only = new RegExp(process.env['STELE_LIFE_ONLY'] ?? '')
const chosenOf = (cases) => Object.entries(cases).filter(([title]) => only.test(title))

t.setTimeout(0)
// No case kills a gateway, so each starts again in a process that has its code compiled.
const net = await startOwnNetwork(t, { members: 2, hosts: new ServiceHosts([]) })
const smtp = await startSmtp(t)
const commands = new CommandLine(net.folderOf(1))
t.teardown(() => commands.stop())
const scene = { net, smtp, commands }
for (const name of STAFF) scene[name] = await net.person(name)

await t.test('without a mail server, the outbox holds a message', long(), (t) =>
  holdInOutbox(t, scene),
)
await useMailServer(net, smtp)
for (const [title, play] of chosenOf(ALONE)) await t.test(title, long(), (t) => play(t, scene))

t.jobs = CASES_AT_ONCE
for (const [title, play] of chosenOf(TOGETHER)) t.test(title, long(), (t) => play(t, scene))
