// A privacy officer finds a merged patient, reads her trail and copies her chart.
import { finishRecovery } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as portal from '../../../main/sdk/portal.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { newWallet, store } from './lost-phone-scene.ts'
import { addressOf, clientOf, newKeys } from './recovery-scene.ts'

const NAME = 'Inés Muñoz'
const BORN = '1961-04-09'
const DETAILS = { who: 'A test', device: '', reason: 'Signed form' }

const register = (net, value, given, birthDate, ...formerNames) =>
  store(net, {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:test:desk', value }],
    name: [...formerNames, { use: 'official', family: 'Muñoz', given: [given] }],
    birthDate,
  })

async function checkLookup(t, { net, commands }, at, accounts): Promise<void> {
  const { client } = await net.person('weber')
  const find = async (text) => (await portal.lookUpPatients(client, at, text)).patients
  for (const text of ['dk-1', 'DK-2', 'munoz, ines', 'Ortúzar', `Munoz born ${BORN}`]) {
    const found = (await find(text)).map((each) => each.accounts.map(({ account }) => account))
    t.strictSame(found, [accounts], text)
  }
  const { wallet, passphraseFile } = net.network.people.find(({ name }) => name === 'weber')
  const options = ['--wallet', wallet, '--passphrase-file', passphraseFile]
  const places = ['--rpc', net.network.nodes[0].rpc, '--portal', at.portal]
  const folder = testDirectory(t)
  const audit = (subject) =>
    commands.runIn(folder, 'audit', '--subject', subject, ...options, ...places)
  t.match((await audit('DK-1')).stdout, /made a copy of[^]*Moreau/, 'both of her accounts')
  t.match((await audit('Munoz')).stderr, /more than one[^]*born 1961-04-09, DK-1[^]*DK-3/)
}

export async function trailAndCopy(t, { net, commands, adler, weber, rao, moreau }): Promise<void> {
  const at = addressOf(net, 1)
  const maiden = { use: 'maiden', family: 'Ortúzar', given: ['Inés'] }
  const into = await register(net, 'DK-1', 'Inés', BORN, maiden)
  const from = await register(net, 'DK-2', 'Inés', BORN)
  await register(net, 'DK-3', 'Pilar', '1990-01-02')
  const subject = { reference: `Patient/${into}` }
  await store(net, { resourceType: 'Condition', subject, code: { text: 'Swollen knee' } })
  const subjects = [into, from].map(stele.fromHex)
  for (const { client } of [rao, moreau])
    await stele.requestChart(client, { subject: subjects[1], purpose: 'TREAT', details: DETAILS })
  await portal.mergePatients(adler.client, at, { from, into })

  /** Makes a copy as the desk does. Returns how many records it has, and how many it leaves out. */
  async function copy(client) {
    const input = {
      accounts: subjects.map((each) => ({ subject: each })),
      purpose: 'PATRQT',
      localPurpose: portal.COPY_PURPOSES.records,
      details: DETAILS,
    }
    const read = await stele.readMergedChart(client, input, { partial: true })
    let closed = 0
    for (const each of subjects) closed += await portal.countClosedRecords(client, each, read)
    return [read.resources.length, closed]
  }
  t.same(await copy(weber.client), [3, 0], 'both accounts of a patient who has not joined')
  await checkLookup(t, { net, commands }, at, [into, from])

  async function join(invitee, keys) {
    const { link } = await portal.createInvitation(adler.client, at, invitee)
    const secret = { token: portal.parsePortalLink(link).token, birthDate: invitee.birthDate }
    return clientOf(net, { id: await portal.redeemInvitation(at, secret, keys), ...keys })
  }
  const olga = await join(
    { kind: 'staff', name: 'Olga Brandt', role: 'privacy-officer' },
    newKeys(),
  )
  const { entries } = await stele.listAudit(olga, { subject: subjects[1] })
  t.match(
    entries.find(({ decision }) => stele.toHex(decision.requester) === stele.toHex(rao.id)),
    { detailsState: 'not-for-us' },
    'a later officer gets an older request without its reason',
  )
  const printing = { subject: subjects[0], what: 'trail', details: DETAILS }
  t.equal(await portal.notePrinting(olga, printing), true)
  await portal.confirmNewcomer(weber.client, { account: stele.toHex(olga.signer().id) })

  const wallet = newWallet(net)
  wallet.addRecovery(1)
  const invitee = { kind: 'patient', name: NAME, birthDate: BORN, account: into }
  const ines = await join(invitee, wallet.keys(0))
  await finishRecovery(clientOf(net), wallet, { account: subjects[0], member: 1 })
  await t.rejects(copy(olga), { code: 'CLIENT_ACCESS_DENIED' })
  await portal.allowStaffCopy({ client: ines, wallet, relations: [0] }, 1)
  t.same(await copy(olga), [2, 1], 'her consent covers only the account that she holds')

  const trail = await stele.describeAudit(ines, (await stele.listAudit(ines)).entries)
  const copies = trail.entries.flatMap(({ requester, opened }) => {
    const kind = portal.copyKindOf(opened?.localPurpose)
    return kind === undefined ? [] : `${requester.name} ${kind}`
  })
  t.same([...new Set(copies)], ['Olga Brandt records', 'Olga Brandt trail', 'Jo Weber records'])
}
