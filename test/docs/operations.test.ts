// Goal: following docs/installation.md gives a service that starts, and docs/backup.md a usable backup. Method: compare the commands with the unit, since no systemd runs where tests do.
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { ROOT } from '../../docs/generate/sources.ts'

/** A page, with shell line continuations joined. */
const read = async (path: string) => (await readFile(new URL(path, ROOT), 'utf8')).replaceAll(/ \\\n +/g, ' ')
const page = await read('docs/installation.md')
const unit = /```ini\n(.*?)```/s.exec(page)![1]!

t.test('the unit loads the passphrase that the keys were made with, and its user owns them', async (t) => {
  const [, out, passphrase] = /stele keygen .* --out (\S+) --passphrase-file (\S+)/.exec(page)!
  t.match(unit, `LoadCredential=passphrase:${passphrase!}\n`)
  const [, user] = /^User=(\w+)$/m.exec(unit)!
  t.match(page, `\nchown -R ${user!}: ${out!}\n`)
})

t.test('the unit lets the node list its network interfaces, which listening on 0.0.0.0 takes', async (t) => {
  t.match(unit, /^RestrictAddressFamilies=.*\bAF_NETLINK\b/m)
})

t.test('what is kept as a source of blocks is an archive: a copy of the ledger alone has no receipts, and no node may start on it to make them', async (t) => {
  const backup = /\n## What to back up\n(.*?)\n## /s.exec(await read('docs/backup.md'))![1]!.split('\n').filter((line) => /\bblocks\b/i.test(line.split('|')[1] ?? ''))
  t.match(backup, [/`stele archive export /])
})
