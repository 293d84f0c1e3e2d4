// A doctor who lost her device gets a new account, and her consents only with the governance key.
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { openGovernanceKey } from './new-colleagues.ts'
import { addressOf, clientOf, joinedPatient, newKeys } from './recovery-scene.ts'

const DOCTOR = { kind: 'staff', name: 'Dr Ines Falk', role: 'physician', licensed: true }

export async function replaceStaffAccount(t, { net, adler }): Promise<void> {
  const city = addressOf(net, 1)
  async function join(invitee) {
    const keys = newKeys()
    const { link } = await sdk.createInvitation(adler.client, city, invitee)
    const id = await sdk.redeemInvitation(city, { token: sdk.parsePortalLink(link).token }, keys)
    return { id, account: stele.toHex(id), client: clientOf(net, { id, ...keys }) }
  }
  const [lost, { wallet, ids }] = await Promise.all([
    join(DOCTOR),
    joinedPatient(net, { name: 'Per Dahl', birthDate: '1950-01-02' }, [1]),
  ])
  const choices = { grantee: { account: lost.id }, purposes: ['TREAT'], days: 7 }
  await stele.grantConsentEverywhere(clientOf(net), wallet, choices)
  const details = { who: DOCTOR.name, device: '', reason: 'A visit' }
  const read = ({ client }) =>
    stele.readChart(client, { subject: ids[0], purpose: 'TREAT', details })
  await read(lost)

  const next = await join({ ...DOCTOR, replaces: lost.account })
  const usesConsentsOf = async () =>
    (await sdk.getStaffPerson(adler.client, city, next.account)).find(
      ({ account }) => account === next.account,
    ).usesConsentsOf
  t.same(
    (await stele.getLinkedAccounts(next.client, next.id)).map(({ suspended }) => suspended),
    [true, false],
  )
  await t.rejects(read(next), { code: 'CLIENT_ACCESS_DENIED' })
  t.notOk((await usesConsentsOf()).includes(lost.account))

  const governanceKey = await openGovernanceKey(net)
  const pair = { account: next.account, other: lost.account }
  await sdk.linkStaff(adler.client, city, { ...pair, governanceKey })
  t.ok((await usesConsentsOf()).includes(lost.account))
  t.equal((await read(next)).resources.length, 1)
}
