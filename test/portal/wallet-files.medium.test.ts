// The portal's reader and writer of wallet files agree with the command line's, of every release.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parseWalletFile, sealWalletFile } from '../../client/portal/wallet-files.ts'
import { exportBackup, exportWallet } from '../../client/wallet-file.ts'
import { createWallet } from '../../client/wallet.ts'
import { KEYSTORE_TEST_COST, openJson, sealJson } from '../../keystore/keystore.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { WALLET_PASSPHRASE } from '../compat/fixture.ts'
import { RELEASES } from '../compat/release.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const PASSPHRASE = ' contrasen\u0303a ﬁ 密码 '
const wallet = createWallet({ chain: new Uint8Array(32).fill(1) })
wallet.addRelation(1)
wallet.setHolder({ name: 'Inés Muñoz' })
wallet.wards.set({ label: 'mia', account: new Uint8Array(32), member: 1, relation: 0 })
const content = exportWallet(wallet)
const seal = (kind) =>
  sealJson(kind, { chain: content.chain }, content, PASSPHRASE, KEYSTORE_TEST_COST)
const read = async (file, passphrase = PASSPHRASE) =>
  exportWallet(await parseWalletFile(Buffer.from(file)).open(passphrase))

t.test('the commands open a saved file, with its wards', LONG, async (t) => {
  const path = join(t.testdir(), 'wallet.json')
  writeFileSync(path, await sealWalletFile(wallet, PASSPHRASE), { mode: 0o600 })
  t.strictSame(exportWallet(await openWallet(path, PASSPHRASE)), content)
})

t.test('a file of each release opens whole', LONG, async (t) => {
  for (const release of RELEASES) {
    const archive = join(import.meta.dirname, '../compat', release, 'network.tar.gz')
    const extract = (path) => execFileSync('tar', ['xzOf', archive, path], { encoding: 'utf8' })
    const [file, passphrase] =
      release === 'c22edce'
        ? [extract('./patient.json'), WALLET_PASSPHRASE]
        : [extract('./people/ana/wallet.json'), extract('./people/ana/passphrase').trim()]
    t.strictSame(await read(file, passphrase), (await openJson(file, passphrase)).secret, release)
  }
})

t.test('a file opens encrypted or not, and as Windows saves it', async (t) => {
  for (const text of [await seal('stele-wallet'), JSON.stringify(content)])
    for (const encoding of ['utf8', 'utf16le'])
      t.strictSame(await read(Buffer.from(`\ufeff${text}\r\n`, encoding)), content)
  t.strictSame(await read(JSON.stringify(exportBackup(wallet))), exportBackup(wallet))
})

t.test('a wrong or changed file is refused with its cause', async (t) => {
  const text = await seal('stele-wallet')
  await t.rejects(read(text, 'other'), { code: 'KEYSTORE_WRONG_PASSPHRASE' })
  await t.rejects(read(await seal('stele-governance')), { code: 'KEYSTORE_KIND' })
  await t.rejects(read(text.replace(content.chain, '02'.repeat(32))), { code: 'KEYSTORE_DAMAGED' })
  await t.rejects(read(JSON.stringify({ ...content, v: 2 })), { code: 'CLIENT_WALLET_INVALID' })
  for (const other of ['', 'null', '[]', '%PDF', text.slice(0, 400)])
    await t.rejects(read(other), { code: 'KEYSTORE_MALFORMED' })
  for (let at = 0; at < text.length; at += 17) {
    const bytes = Buffer.from(text)
    bytes[at] ^= 1
    await t.rejects(read(bytes), { code: /^KEYSTORE_/ })
  }
})
