// A mother opens her child's own invitation at one hospital, and is appointed at another too.
import { approvePetition } from '../../../client/family/index.ts'
import { fromHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { appoint, codeOf, listHelped, registerWard } from './lost-phone-scene.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const MOTHER = { name: 'Rosa Keller', birthDate: '1988-09-10' }
const UMA = { name: 'Uma Keller', birthDate: `${new Date().getFullYear() - 5}-03-04` }

export async function actForChild(t, { net, adler, weber, haas, moreau }): Promise<void> {
  const city = addressOf(net, 1)
  const [{ wallet }, { link, account: patient }, atLakeside] = await Promise.all([
    joinedPatient(net, MOTHER, [1]),
    sdk.createInvitation(net.institution(1).client, city, { kind: 'patient', ...UMA }),
    registerWard(net, 2, UMA),
  ])
  const { index } = wallet.addActing(1)
  const { token } = sdk.parsePortalLink(link)
  const secret = { token, birthDate: UMA.birthDate, representative: MOTHER }
  wallet.setAccount(index, await sdk.redeemInvitation(city, secret, wallet.keys(index)))
  const newest = async () => (await sdk.listApprovalRequests(weber.client, city, { patient }))[0]
  const { id, terms } = await newest()
  t.equal(terms.grounds, undefined, 'nobody has seen her proof yet')

  const grounds = { relationship: 'parent', proof: 'Birth certificate', level: 'V' }
  await sdk.recordGrounds(adler.client, city, { id, ...grounds })
  t.match(await newest(), {
    needed: 1,
    terms: { grounds: { ...grounds, invitedBy: { name: 'Kim Adler' } } },
  })
  const code = codeOf(wallet.keys(index))
  const { petition } = await sdk.confirmShortCode(weber.client, city, { id, code })
  await approvePetition(weber.client, { petition: fromHex(petition) })

  await appoint(net, [haas, moreau], atLakeside, MOTHER, { wallet })
  const { people } = await listHelped(net, wallet)
  t.same(
    people.map(({ name, accounts }) => [name, accounts.map(({ member }) => member)]),
    [[UMA.name, [1, 2]]],
    'both appointments are for one person',
  )
}
