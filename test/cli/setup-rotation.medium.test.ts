// New keys for an institution whose governance key is in its offline folder.
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { offlinePaths, openOffline } from '../../cli/setup/offline.ts'
import { sitePaths } from '../../cli/setup/site.ts'
import { PASSPHRASE, setUp, siteParent, stele } from '../helpers/site.ts'

t.setTimeout(600_000)
const parent = siteParent(t)
const dir = join(parent, 'city')
const { offline } = await setUp(dir)
const { nodePassphrase, operatorPassphrase } = sitePaths(dir)
const card = (renew: string, ...more: string[]) =>
  stele(
    ...'member card --member 1 --name city --node 1'.split(' '),
    ...['--renew', renew, '--from', dir, '--offline', offline, '--out', join(parent, renew)],
    ...['--node-passphrase-file', nodePassphrase, '--operator-passphrase-file', operatorPassphrase],
    ...more,
  )

t.test('both kinds of rotation work with the offline folder', { timeout: 600_000 }, async (t) => {
  t.equal(card('node').status, 0, 'the offline key certifies new node keys')

  const mistyped = join(parent, 'mistyped')
  const made = join(parent, 'member', 'governance.json')
  writeFileSync(mistyped, `${PASSPHRASE}x`, { mode: 0o600 })
  t.match(card('member', '--governance-passphrase-file', mistyped).stderr, /WRONG_PASSPHRASE/)
  t.notOk(existsSync(made), 'no key is locked under a mistyped passphrase')

  t.equal(card('member').status, 0)
  copyFileSync(made, offlinePaths(offline).governance)
  await t.resolves(openOffline(offline, PASSPHRASE), 'the folder opens with the new key in it')
})
