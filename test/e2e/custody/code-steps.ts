// A patient has a recovery code and an address at a member that leaves, and so does its successor.
import * as sdk from '../../../client/portal/index.ts'
import { confirmAddress, newSeed, storeNewCode, untilMailed } from '../../helpers/scenes/way-in.ts'

const ADDRESS = 'wanda@mail.example'
const UNKNOWN = { code: 'WALLET_COPY_UNKNOWN' }

/** Returns the test to run once her chart has reached its last keeper. */
export async function keepCodeAtLeaver(net, leaver, { client }) {
  const portalOf = (member) => ({ member, portal: net.gateway(member).portal })
  const owner = { client, at: portalOf(leaver), seed: newSeed() }
  const code = await storeNewCode(owner, 'Wanda')
  await confirmAddress(owner, ADDRESS)

  return async function testInherited(t, { successor, other }) {
    const at = portalOf(successor)
    const [{ text }] = await untilMailed(at, ADDRESS, /now keeps your account/)
    t.ok(text.endsWith(`\n\n${at.portal}\n`))
    t.equal((await sdk.recoverWallet(client, at, code)).name, 'Wanda')
    await t.rejects(sdk.recoverWallet(client, portalOf(other), code), UNKNOWN)
    const { content } = await sdk.ownWalletCopy({ ...owner, at })
    t.equal(content.recovery.code, code, 'her devices read the inherited copy')
    const newer = await storeNewCode({ ...owner, at }, 'Wanda')
    t.equal((await sdk.recoverWallet(client, at, newer)).recovery.code, newer)
    await t.rejects(sdk.recoverWallet(client, at, code), UNKNOWN, 'a new code ends the old one')
  }
}
