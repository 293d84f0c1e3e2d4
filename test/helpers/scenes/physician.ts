// A licensed physician beside the sample people, for a network that lacks Dr Castellano's hospital.
import * as stele from '../../../client/index.ts'
import { DAY_MS } from '../../../primitives/time.ts'

/** Returns the id and a client of the new account, as `net.person` does. `role` may be another. */
export async function enrolPhysician(net, member, role = 'physician') {
  const { client: office } = net.institution(member)
  const wallet = stele.createWallet({ chain: net.chain.id })
  wallet.addRelation(member)
  const { account } = await stele.enrolAccount(office, { kind: 'clinician', keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  const untilMs = Date.now() + DAY_MS
  for (const [attribute, value] of Object.entries({ role, licence: 'active' }))
    await stele.certifyAttribute(office, { account, attribute, value, untilMs })
  // Another member's node may not know the account yet.
  const { chain, transport } = office
  return {
    id: account,
    client: stele.createClient({ chain, transport, account: wallet.account(0) }),
  }
}
