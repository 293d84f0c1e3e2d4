// New keys for an institution whose governance key is in its offline folder, and lost passphrases.
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { offlinePaths, openOffline, writeRecovery } from '../../cli/setup/offline.ts'
import { fetchPassphrases, savePassphrases } from '../../cli/setup/passphrases.ts'
import { sitePaths } from '../../cli/setup/site.ts'
import { renewCertificate } from '../../cli/setup/upkeep.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { foundAlone, PASSPHRASE, setUp, siteParent, stele } from '../helpers/networks/site.ts'

t.setTimeout(600_000)
const parent = siteParent(t)
const dir = join(parent, 'city')
const { offline } = await setUp(dir)
await foundAlone(dir)
process.env.STELE_PASSPHRASE = PASSPHRASE
const paths = sitePaths(dir)
const { nodePassphrase, operatorPassphrase } = paths
const read = (path: string) => readFileSync(path, 'utf8')
const card = (renew: string, ...more: string[]) =>
  stele(
    ...'member card --member 1 --name city --node 1'.split(' '),
    ...['--renew', renew, '--from', dir, '--offline', offline, '--out', join(parent, renew)],
    ...['--node-passphrase-file', nodePassphrase, '--operator-passphrase-file', operatorPassphrase],
    ...more,
  )

t.test('both kinds of rotation work with the offline folder', { timeout: 600_000 }, async (t) => {
  t.equal(card('node').status, 0, 'the offline key certifies new node keys')

  const made = join(parent, 'member', 'governance.json')
  t.match(card('member'), { status: 0, stderr: /^$/ })
  copyFileSync(made, offlinePaths(offline).governance)
  await t.resolves(openOffline(offline, PASSPHRASE), 'the folder opens with the new key in it')
})

t.test('missing passphrase files come back, and no other file changes', async (t) => {
  const saved = await openOffline(offline, PASSPHRASE)
  const { passphrases } = saved
  rmSync(join(dir, 'secrets'), { recursive: true })
  const outdated = { ...saved, passphrases: { ...passphrases, operator: 'an earlier one' } }
  await writeRecovery(offline, outdated, PASSPHRASE)
  await t.rejects(fetchPassphrases({ dir }), /operator passphrase changed/)
  t.notOk(existsSync(nodePassphrase))

  await writeRecovery(offline, saved, PASSPHRASE)
  const written = await fetchPassphrases({ dir })
  t.same(
    written.map((path) => statSync(path).mode & 0o777),
    Array(5).fill(0o600),
  )
  for (const [key, value] of Object.entries(passphrases))
    t.equal(read(paths[`${key}Passphrase`]), `${value}\n`)
  writeFileSync(paths.backupPassphrase, 'changed\n')
  t.same(await fetchPassphrases({ dir }), [])
  t.equal(read(paths.backupPassphrase), 'changed\n')
})

t.test('a new offline folder needs nothing from the old one', async (t) => {
  const governancePassphraseFile = join(parent, 'other-passphrase')
  writeFileSync(governancePassphraseFile, 'another', { mode: 0o600 })
  const next = { dir, offline: join(parent, 'next'), governancePassphraseFile }
  const { recovery } = offlinePaths(next.offline)
  mkdirSync(next.offline)
  await t.rejects(savePassphrases(next), { code: 'KEYSTORE_NOT_FOUND' }, 'but it needs a key')
  const other = ['--governance-passphrase-file', governancePassphraseFile, '--out', next.offline]
  t.match(card('node', ...other).stderr, /WRONG_PASSPHRASE/, 'node keys need the old key')
  t.match(card('member', ...other), { status: 0, stderr: /do not copy the new key there/ })
  const mistyped = { dir, offline: next.offline }
  await t.rejects(savePassphrases(mistyped), { code: 'KEYSTORE_WRONG_PASSPHRASE' })
  copyFileSync(offlinePaths(offline).recovery, recovery)
  await t.rejects(savePassphrases(next), /move the file away/, 'a locked file is not replaced')
  rmSync(recovery)

  const before = read(paths.ca)
  t.match(await savePassphrases(next), { hasNewAuthority: true })
  t.match(await openOffline(next.offline, 'another'), { passphrases: { backup: 'changed' } })
  t.equal(read(paths.ca), before, 'the old authority serves until a renewal')
  t.match(await renewCertificate(next), { authorityChanged: true })
  await t.rejects(renewCertificate({ dir }), /another authority/, 'the old folder is out')

  const { ca, issue } = createAuthority(parent)
  await renewCertificate({ dir, ca, ...issue('own') })
  rmSync(recovery)
  t.match(await savePassphrases(next), { hasNewAuthority: false }, 'with an own certificate')
})
