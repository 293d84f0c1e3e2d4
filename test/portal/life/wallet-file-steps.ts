// A patient opens a backup of her wallet on a laptop, shuts out her phone, and saves a new file.
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { fetchTagKey } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import { openWallet } from '../../../keystore/wallet-store.ts'
import { parseRecoveryCode, recoverWallet } from '../../../main/sdk/portal.ts'
import { checkScreen, goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { addressOf, clientOf } from './recovery-scene.ts'

const PASSPHRASE = 'año tras año, otra frase'

async function openFile(page, json) {
  const buffer = Buffer.from(JSON.stringify(json))
  await goTo(page, '/wallet-file')
  await page
    .getByLabel('Wallet file', { exact: true })
    .setInputFiles({ name: 'wallet.json', mimeType: 'text/plain', buffer })
  await press(page, 'Continue')
}

async function saveFile(t, page) {
  await goTo(page, '/account/file')
  await press(page, 'Unlock with passkey')
  for (const at of [0, 1]) await page.locator('input[type=password]').nth(at).fill(PASSPHRASE)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    press(page, 'Save the file'),
  ])
  await checkScreen(t, page, 'wallet-file-save')
  const path = join(t.testdir(), download.suggestedFilename())
  await download.saveAs(path)
  chmodSync(path, 0o600)
  return openWallet(path, PASSPHRASE)
}

/** `code` is her recovery code. `phone` is signed in as her. */
export async function moveByWalletFile(t, { net, phone, laptop, code }) {
  const readCopy = () => recoverWallet(clientOf(net), addressOf(net, 1), parseRecoveryCode(code))
  const wallet = stele.importWallet((await readCopy()).wallet)
  const backup = stele.exportBackup(wallet)
  await press(phone, 'Lock')
  await see(phone, 'Unlock with passkey')
  await openFile(laptop, backup)
  await press(laptop, 'Use a passkey')
  await see(laptop, 'Health problems')
  const { devices } = await readCopy()
  t.equal(devices.length, 2, 'the code that she kept still works, and both devices are listed')

  await goTo(laptop, '/account/shut-out')
  await press(laptop, 'Unlock with passkey')
  await press(laptop, 'Continue')
  await press(laptop, 'I have kept it. Shut out my other devices')
  await see(laptop, 'Your other devices are shut out.')
  await openFile(phone, backup)
  await see(phone, 'This file no longer works')

  const saved = await saveFile(t, laptop)
  const client = clientOf(net, saved.account(0))
  t.equal((await stele.getAccountRow(client)).kind, 'patient', 'the saved file has the new keys')
  t.same(
    saved.relations[0].tagKey,
    await fetchTagKey(client),
    'and the tag key that the backup lacked',
  )
}
