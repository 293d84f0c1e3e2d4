// A patient of two hospitals appoints her son, who has a chart at one of them, and he reads and
// shares for her. A neighbour without any account becomes her contact.
import { fetchTagKey } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { listHelped, newWallet, readFamilies, store, wardLookup } from './lost-phone-scene.ts'
import { clientOf, joinedPatient } from './recovery-scene.ts'

const HER = { name: 'Ilse Varga', birthDate: '1941-03-09' }
const HIM = { name: 'Tibor Varga', birthDate: '1969-11-02' }
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
const { signal } = new AbortController()

export async function actForAnother(t, { net, rao }) {
  const [mother, son] = await Promise.all([
    joinedPatient(net, HER, [1, 2]),
    joinedPatient(net, HIM, [1]),
  ])
  const ids = mother.ids.map(stele.toHex)
  const name = [{ given: ['Ilse', 'M.'], family: 'Varga' }]
  const otherwise = { id: ids[1], identifier: [mother.identifier], name, birthDate: HER.birthDate }
  await store(net, { resourceType: 'Patient', ...otherwise }, 2)
  for (const [at, text, meta] of [
    [0, 'Tennis elbow'],
    [0, 'Private matter', RESTRICTED],
    [1, 'Hay fever'],
  ]) {
    const subject = { reference: `Patient/${ids[at]}` }
    await store(net, { resourceType: 'Condition', subject, code: { text }, meta }, at + 1)
  }
  const hospitals = () => readFamilies(net, mother)
  const appointed = async () => (await hospitals()).flatMap(({ family }) => family.representatives)
  const client = clientOf(net)
  async function invite(role, helper, wallet) {
    const terms = { role, name: helper, level: 'N', replaces: [] }
    const link = await sdk.inviteHelper(await hospitals(), terms)
    const offer = sdk.prepareOffer(wallet, link, [...wallet.relations.keys()])
    const send = () => sdk.sendOffer(client, wallet, offer, wardLookup(net))
    const confirm = async (typed) => sdk.confirmHelper(await hospitals(), link, typed)
    return { ...(await send()), link, send, confirm }
  }

  const { wallet } = son
  const forSon = await invite('representative', HIM.name, wallet)
  t.same(await forSon.confirm('0000-0000-0000'), { kind: 'wrongCode' })
  t.same(await appointed(), [], 'the link alone gives nothing')
  await forSon.confirm(forSon.code)
  await forSon.send()
  const posts = await appointed()
  t.same(
    posts.map(({ account, level }) => [stele.toHex(account) === stele.toHex(son.ids[0]), level]),
    [
      [true, 'N'],
      [false, 'N'],
    ],
    'he has another account at each hospital',
  )

  const { people } = await listHelped(net, wallet)
  t.match(people, { length: 1, 0: HER }, 'she is one person, although her names differ')
  const [{ accounts: wards }] = people
  const accounts = wards.map((each) => ({ ...each, account: wallet.account(each.relation) }))
  const details = { who: HIM.name, device: '', reason: '' }
  const reading = { accounts, purpose: 'PWATRNY', capacity: 'guardian', details }
  const { resources } = await stele.readMergedChart(son.clients[0], reading)
  t.same(resources.flatMap(({ bytes }) => JSON.parse(Buffer.from(bytes)).code?.text ?? []).sort(), [
    'Hay fever',
    'Tennis elbow',
  ])
  for (const [at, { subject, account }] of accounts.entries()) {
    const tagKey = await fetchTagKey(clientOf(net, account), { subject })
    wallet.wards.set({ ...wallet.wards.list()[at], tagKey })
  }
  const forHer = { client, wallet, relations: wards.map(({ relation }) => relation), wards }
  const grantee = { account: rao.id }
  const until = `${new Date().getFullYear() + 1}-01-01`
  const choices = { grantee, topics: [], withUnsorted: false, purpose: 'TREAT', until }
  const { institution } = wardLookup(net)
  await sdk.saveSharing(forHer, choices, { holder: HER, institution, saveWallet: async () => {} })
  const listed = async () =>
    (await stele.listPatients(rao.client, { match: 'Varga' })).patients.map((each) => [
      each.name,
      each.birthDate,
      each.accounts.length,
    ])
  t.same(await listed(), [[HER.name, HER.birthDate, 2]], 'the clinician finds her by name')
  await sdk.stopSharing(forHer, (await sdk.listSharing(forHer)).groups[0])
  t.same(await listed(), [])
  await sdk.refusePerson(forHer, rao.id)
  t.match((await sdk.listSharing(forHer)).groups, [{ effect: 'deny' }])
  const { entries } = await stele.listAudit(mother.clients[0])
  t.ok(entries.some((each) => sdk.capacityOf(each) === 'representative'))
  const { notices } = await sdk.listOwnNotices(mother.clients[0], mother.wallet, signal)
  t.match(notices[0], { kind: 'consent.directed' })

  for (const [at, { account }] of posts.entries())
    await sdk.removeHelper(mother.clients[at], 'representative', account)
  t.match(await listHelped(net, wallet), { people: { length: 0 }, ended: { length: 2 } })

  const neighbours = newWallet(net)
  const forNeighbour = await invite('contact', 'Noa Ruiz', neighbours)
  t.equal(await sdk.previewHelp((await hospitals())[0].at, forNeighbour.link), 'used')
  await forNeighbour.confirm(forNeighbour.code)
  await forNeighbour.send()
  t.match((await listHelped(net, neighbours)).people, [{ name: HER.name }])
  const bars = async () => (await hospitals()).map(({ family }) => family.barsOfficers)
  t.same(await bars(), [false, false])
  for (const each of mother.clients) await sdk.changeContacts(each, () => ({ barsOfficers: true }))
  t.same(await bars(), [true, true])
}
