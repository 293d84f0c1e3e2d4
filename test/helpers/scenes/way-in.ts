// Gives a patient a recovery copy and an e-mail address at a hospital, as her portal does.
import { randomBytes } from 'node:crypto'
import { createWallet, exportWallet } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { eventually } from '../dev.ts'

export const newSeed = () => new Uint8Array(randomBytes(32))

/** Stores a copy under a new code, and returns the code. `owner` is a `CopyOwner`. */
export async function storeNewCode(owner, name) {
  const { version } = await sdk.ownWalletCopy(owner)
  const code = sdk.parseRecoveryCode(sdk.newRecoveryCode())
  const wallet = exportWallet(createWallet({ chain: owner.client.chain.id }))
  await sdk.putWalletCopy(owner, { wallet, name, recovery: { code, generation: version } }, version)
  return code
}

/** Waits for a message in a development gateway's outbox, and returns all that match. */
export function untilMailed(at, address, subject) {
  const isWanted = (message) => message.to === address && subject.test(message.subject)
  return eventually(
    async () => (await sdk.listOutbox(at)).filter(isWanted),
    (found) => found.length > 0,
  )
}

export async function confirmAddress({ client, at }, address, language = 'en') {
  await sdk.callPortalSigned(client, at, 'mail_sendCode', { address, language, portal: at.member })
  const [{ text }] = await untilMailed(at, address, /^Confirm/)
  await sdk.confirmMailCode({ client, at }, text.split('\n\n').at(-2))
}

export async function addressAt({ client, at }, language = 'en') {
  const preferences = { language, portal: at.member }
  return (await sdk.callPortalSigned(client, at, 'mail_status', preferences)).choice?.address
}
