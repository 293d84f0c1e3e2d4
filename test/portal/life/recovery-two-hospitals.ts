// A patient whose phone was stolen gets back in at two hospitals after one visit.
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { afterPass } from './background.ts'
import { codeOf, newWallet } from './lost-phone-scene.ts'
import { addressOf, askToRecover, clientOf, joinedPatient } from './recovery-scene.ts'

const HOLDER = { name: 'Rosa Ibarra', birthDate: '1968-02-14' }
const { signal } = new AbortController()

export async function recoverAtTwoHospitals(t, { net, adler, weber, rao }): Promise<void> {
  const [city, lakeside] = [1, 2].map((member) => addressOf(net, member))
  const [lost, son] = await Promise.all([
    joinedPatient(net, HOLDER, [1, 2]),
    joinedPatient(net, { name: 'Teo Ibarra', birthDate: '1994-07-01' }, [2]),
  ])
  const sharing = { grantee: { account: rao.id }, types: ['Patient'], purposes: ['TREAT'], days: 2 }
  await stele.grantConsentEverywhere(clientOf(net), lost.wallet, sharing)
  await family.nameGuardians(lost.clients[1], { guardians: son.ids, recoveryDelayMs: 1_000 })
  const details = { who: 'Dr Rao', device: 'test', reason: 'a visit' }
  const raoReads = (subject) => stele.readChart(rao.client, { subject, purpose: 'TREAT', details })
  await raoReads(lost.ids[0])
  const patient = stele.toHex(lost.ids[0])
  await sdk.setAccountLocked(weber.client, city, { patient, isLocked: true })

  const wallet = newWallet(net)
  wallet.setHolder(HOLDER)
  const keys = [1, 2].map((member) => wallet.keys(wallet.addRecovery(member).index))
  const asked = keys.map((each, at) => ({
    subject: lost.ids[at],
    aim: 'recovery',
    keys: family.publicKeysOf(each),
  }))
  const { id } = await askToRecover(net, adler.client, { ...HOLDER, account: patient }, keys[0])
  await sdk.extendRecovery(city, keys[0], { member: 2, keys: asked[1].keys })
  await sdk.confirmShortCode(adler.client, city, { id, code: codeOf(keys[0]) })
  for (const { client } of [adler, weber]) await family.startPetition(client, asked[0])

  const told = await afterPass(
    () => sdk.listRecoveryKeys(son.clients[0], lakeside, stele.toHex(lost.ids[1])),
    (answer) => answer.keys.length > 0,
  )
  t.same([told.name, told.keys.map(family.fingerprintOf)], [HOLDER.name, [codeOf(keys[1])]])
  await family.startPetition(son.clients[0], asked[1])
  for (const [index, at] of [city, lakeside].entries()) {
    const { account } = await afterPass(
      () => sdk.getRecoveryStatus(at, keys[index]),
      ({ state, isLocked }) => state === 'completed' && !isLocked,
    )
    await t.rejects(stele.getAccountRow(lost.clients[index]), { code: 'RPC_UNAUTHENTICATED' })
    wallet.setAccount(index, stele.fromHex(account))
    await stele.checkAccount(clientOf(net), wallet, index)
    wallet.setTagKey(index, await family.fetchTagKey(clientOf(net, wallet.account(index))))
  }
  await t.rejects(sdk.recoverWallet(clientOf(net), city, lost.code), {
    code: 'WALLET_COPY_UNKNOWN',
  })

  await t.rejects(raoReads(lost.ids[0]), 'the theft has paused her consents')
  const client = clientOf(net)
  await family.resendPatientNotes(client, wallet)
  const [review] = await sdk.listOpenKeyReviews({ client, wallet, relations: [0] }, signal)
  t.equal(review.change.cause, 'theft')
  await family.confirmKeyChange(client, review.change, { account: review.at.account })
  for (const subject of lost.ids) await t.resolves(raoReads(subject))
  const { patients } = await stele.listPatients(rao.client, { match: HOLDER.name })
  t.match(patients, [{ accounts: { length: 2 } }], 'her doctor lists her as before')
}
