// A lock and a recovery reach a mother's appointments however they are made, and spare a namesake
// whom an officer has restored.
import { cpSync, rmSync } from 'node:fs'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import { afterPass } from './background.ts'
import {
  appoint,
  askToAct,
  chooseCarer,
  codeOf,
  reads,
  registerWard,
  shareFor,
} from './lost-phone-scene.ts'
import { addressOf, askToRecover, joinedPatient, newKeys } from './recovery-scene.ts'

const MOTHER = { name: 'Marit Oyelaran', birthDate: '1986-08-21' }
const child = (name) => ({ name, birthDate: `${new Date().getFullYear() - 4}-01-01` })

/** Two officers approve, as commands do. Returns the petition's id. */
async function approveRecovery([first, second], subject, keys): Promise<Uint8Array> {
  const asked = { subject, aim: 'recovery', keys: family.publicKeysOf(keys) }
  const { id } = await family.startPetition(first.client, asked)
  await family.approvePetition(second.client, { petition: id, fingerprint: codeOf(keys) })
  return id
}

export async function guardLocks(t, { net }): Promise<void> {
  const city = addressOf(net, 1)
  const lakeside = addressOf(net, 2)
  const [adler, weber, haas, moreau, rao] = await Promise.all(
    ['adler', 'weber', 'haas', 'moreau', 'rao'].map(net.person),
  )
  const staff = [adler, weber]
  const [mother, son, baby, stranger, niece] = await Promise.all([
    joinedPatient(net, MOTHER, [1]),
    registerWard(net, 1, child('Bo Lindqvist')),
    registerWard(net, 1, child('Fay Lindqvist')),
    registerWard(net, 1, child('Kit Amadou')),
    registerWard(net, 2, child('Pia Lindqvist')),
  ])
  const [subject] = mother.ids
  const patient = stele.toHex(subject)
  const [own, pending, namesake, elsewhere] = await Promise.all([
    appoint(net, staff, son, MOTHER),
    askToAct(net, staff, baby, MOTHER),
    appoint(net, staff, stranger, MOTHER),
    appoint(net, [haas, moreau], niece, MOTHER),
  ])
  const younger = await appoint(net, staff, stranger, { ...MOTHER, birthDate: '1990-01-02' })
  const lock = (isLocked) => sdk.setAccountLocked(weber.client, city, { patient, isLocked })
  const command = (call, args) =>
    sendAndWait(net.institution(1).client, { contract: 'identity', call, args })
  const whoReads = () => Promise.all([reads(own, son), reads(namesake, stranger)])
  const until = (expected) => afterPass(whoReads, (found) => String(found) === String(expected))

  const ward = { subject: stele.fromHex(son.account) }
  const sharing = termsOf([ruleOf('permit', { actors: [{ kind: 'account', value: rao.id }] })])
  await stele.setDirective(own.client, sharing, { patient: ward.subject })
  const details = { who: 'Dr Rao', device: 'test', reason: 'a visit' }
  const raoReads = () => stele.readChart(rao.client, { ...ward, purpose: 'TREAT', details })
  await raoReads()

  await lock(true)
  t.same(await whoReads(), [false, false], 'a match by name closes at once')
  t.equal(await reads(younger, stranger), true, 'another birth date is another person')
  await t.rejects(raoReads(), 'what the phone shared is paused')
  await t.rejects(pending.approve(), { code: 'NOMINEE_INVALID' })
  const listed = await sdk.listActingAccounts(adler.client, city, { patient })
  t.same(
    listed.map(({ positions: [{ ward, isPending }] }) => [ward.name, isPending]).sort(),
    [
      [son.name, false],
      [baby.name, true],
      [stranger.name, false],
    ].sort(),
  )
  await lock(false)
  t.same(await whoReads(), [true, true], 'an unlock resumes what the lock suspended')
  await t.resolves(raoReads())

  await command('suspend', { account: stele.fromHex(own.account) })
  await command('suspend', { account: subject })
  await until([false, false])
  await command('resume', { account: subject, without: [] })
  await until([false, true])
  t.equal(await reads(own, son), false, "the operator's own suspension stays")
  await command('resume', { account: stele.fromHex(own.account), without: [] })

  await lock(true)
  const restore = { account: namesake.account, isLocked: false }
  await t.rejects(sdk.setActingAccountLocked(rao.client, city, restore), {
    code: 'GATEWAY_FORBIDDEN',
  })
  await sdk.setActingAccountLocked(weber.client, city, restore)
  await lock(false)

  const twin = await registerWard(net, 1, child('Eli Lindqvist'))
  const twinsChart = { subject: stele.fromHex(twin.account) }
  const replaced = await appoint(net, staff, twin, MOTHER)
  await shareFor(replaced, twin, rao)
  const raoReadsTwin = () =>
    stele.readChart(rao.client, { ...twinsChart, purpose: 'TREAT', details })
  await raoReadsTwin()

  const keys = newKeys()
  const { id } = await askToRecover(net, adler.client, { ...MOTHER, account: patient }, keys)
  const onward = newKeys()
  await sdk.extendRecovery(city, keys, { member: 2, keys: family.publicKeysOf(onward) })
  await sdk.confirmShortCode(adler.client, city, { id, code: codeOf(keys) })
  const back = await appoint(net, staff, twin, MOTHER)
  await afterPass(
    () => sdk.listRepresentatives(adler.client, city, twin.account),
    (all) => all.some(({ account, state }) => account === replaced.account && state === 'ended'),
  )
  await t.rejects(raoReadsTwin(), 'a ward who is back in the same visit loses that sharing too')
  await shareFor(back, twin, rao)
  await t.resolves(raoReadsTwin(), 'the same choices from her new phone open the chart again')
  await approveRecovery(staff, subject, keys)
  const status = await afterPass(
    () => sdk.getRecoveryStatus(city, keys),
    ({ state }) => state === 'completed',
  )
  t.same(await whoReads(), [false, true], 'a recovery needs no lock, and spares the namesake')
  t.same(
    status.acting,
    { locked: 2, open: 0, restored: 1 },
    'the one that waited for approval counts too',
  )
  const ending = { patient: stranger.account, account: namesake.account, voidsConsents: false }
  await sdk.endRepresentative(weber.client, city, ending)
  t.same(
    (await sdk.getRecoveryStatus(city, keys)).acting,
    { locked: 2, open: 0 },
    "the namesake's access is not reported once it has ended",
  )
  const requests = await sdk.listApprovalRequests(adler.client, city, { patient: baby.account })
  t.same(
    requests.map(({ state }) => state),
    ['declined'],
  )
  await lock(true)
  await lock(false)
  t.equal(await reads(own, son), false, 'no unlock resumes it after a recovery')

  const reports = () => sdk.listLostPhoneReports(haas.client, lakeside)
  const isHers = ({ account }) => account === elsewhere.account
  const arrived = await afterPass(reports, (all) => all.some(isHers))
  t.match(arrived.find(isHers), { name: MOTHER.name, sentBy: 1 })
  t.equal(await reads(elsewhere, niece), true, 'the hospital where she only acts decides itself')
  t.same(await sdk.getRecoveryStatus(lakeside, onward), { state: 'unknown' })
  await sdk.dismissLostPhoneReport(haas.client, lakeside, elsewhere.account)
  t.equal((await reports()).some(isHers), false)

  const second = await appoint(net, staff, son, MOTHER)
  await afterPass(
    () => sdk.listRepresentatives(adler.client, city, son.account),
    (all) => all.some(({ account, state }) => account === own.account && state === 'ended'),
  )
  await command('resume', { account: stele.fromHex(own.account), without: [] })
  await t.rejects(raoReads(), 'what the lost phone shared has ended for good')
  t.equal(await reads(second, son), true)

  const last = await approveRecovery(staff, subject, newKeys())
  await family.completePetition(adler.client, last, { wait: true })
  await afterPass(
    () => reads(second, son),
    (isOpen) => !isOpen,
  )
  const { signal } = new AbortController()
  const { entries } = await sdk.readLockHistory(weber.client, city, [subject], signal)
  t.same(
    entries.map(({ action, actor }) => `${actor} ${action}`),
    ['Jo Weber', 'City Hospital', 'Jo Weber', 'Jo Weber'].flatMap((actor) => [
      `${actor} locked`,
      `${actor} unlocked`,
    ]),
  )
}

/**
 * The gateway goes back to data from before a carer was chosen, and from before he was locked.
 * A mother's recovery is completed while it is down.
 */
export async function guardRestore(t, { net, adler, weber }): Promise<void> {
  const { client } = weber
  const city = addressOf(net, 1)
  const mother = { name: 'Sanne Kuiper', birthDate: '1984-10-11' }
  const holder = { name: 'Ugo Ferrante', birthDate: '1966-06-16' }
  const config = loadGatewayConfig(net.gateway(1).config)
  const folder = config.file(config.dataDir)
  const backup = t.testdir()
  const [aunt, { ids }, son] = await Promise.all([
    joinedPatient(net, { name: 'Zita Ferrante', birthDate: '1939-02-03' }, [1]),
    joinedPatient(net, mother, [1]),
    registerWard(net, 1, child('Joris Kuiper')),
  ])
  const oldPhone = await appoint(net, [adler, weber], son, mother)
  const recovery = await approveRecovery([adler, weber], ids[0], newKeys())
  await net.gateway(1).child.stopService()
  cpSync(folder, backup, { recursive: true })
  await net.reopenGateway(1)
  const [carer] = await chooseCarer(net, aunt, holder, 'My nephew')
  const [own] = (await joinedPatient(net, holder, [1])).ids
  const lock = (isLocked) =>
    sdk.setAccountLocked(client, city, { patient: stele.toHex(own), isLocked })
  const readsAunt = () => reads(carer, { account: stele.toHex(aunt.ids[0]) })
  await lock(true)
  t.equal(await readsAunt(), false, "a lock reaches an account that a patient's link made")
  t.equal(await reads(oldPhone, son), true)

  await net.gateway(1).child.stopService()
  await family.completePetition(adler.client, recovery, { wait: true })
  rmSync(folder, { recursive: true })
  cpSync(backup, folder, { recursive: true })
  await net.reopenGateway(1)
  await lock(false)
  t.equal(await readsAunt(), true, 'a restored gateway knows what the lock suspended')
  await lock(true)
  t.equal(await readsAunt(), false)
  const { signal } = new AbortController()
  const { entries } = await sdk.readLockHistory(client, city, [own], signal)
  t.same(
    entries.map(({ action, actor }) => `${actor} ${action}`),
    ['Jo Weber locked', 'Jo Weber unlocked', 'Jo Weber locked'],
  )
  await afterPass(
    () => reads(oldPhone, son),
    (isOpen) => !isOpen,
  )
}
