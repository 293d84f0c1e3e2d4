// Goal: following docs/operators/manual-installation.md gives a service that starts, and docs/operators/backup.md a usable backup. Method: compare the commands with the unit, since no systemd runs where tests do.
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { ROOT } from '../../docs/generate/sources.ts'

/** A page, with shell line continuations joined. */
const read = async (path: string) => (await readFile(new URL(path, ROOT), 'utf8')).replaceAll(/ \\\n +/g, ' ')
const page = await read('docs/operators/manual-installation.md')
const unit = await read('ops/systemd/stele.service')

t.test('the units load the passphrases that the keys were made with, and their users own the keys', async (t) => {
  const [, secrets, out] = /CREDENTIALS_DIRECTORY=(\S+) stele keygen .* --out (\S+)/.exec(page)!
  const made = /for key in (.*); do/.exec(page)![1]!.split(' ')
  t.match(page, `> ${secrets!}/$key-passphrase`)
  t.match(page, `\nchown -R stele: ${out!}\n`)
  t.match(unit, ` --config ${out!}/config.yaml\n`)
  for (const [name, keys] of Object.entries({ stele: ['node'], 'stele-custodian': ['operator', 'master'], 'stele-gateway': ['operator'] })) {
    const text = await read(`ops/systemd/${name}.service`)
    t.same(text.match(/^LoadCredential=.*/gm), keys.map((key) => `LoadCredential=${key}-passphrase:${secrets!}/${key}-passphrase`))
    t.ok(keys.every((key) => made.includes(key)))
    t.match(text, `\nUser=${name}\n`)
    t.match(page, new RegExp(`^useradd .* ${name}$`, 'm'))
    t.match(page, `dataDir: /var/lib/${/^StateDirectory=(.*)/m.exec(text)![1]!}/data`)
  }
})

t.test('the unit lets the node list its network interfaces, which listening on 0.0.0.0 takes', async (t) => {
  t.match(unit, /^RestrictAddressFamilies=.*\bAF_NETLINK\b/m)
})

t.test('what is kept as a source of blocks is an archive: a copy of the ledger alone has no receipts, and no node may start on it to make them', async (t) => {
  const backup = /\n## What to back up\n(.*?)\n## /s.exec(await read('docs/operators/backup.md'))![1]!.split('\n').filter((line) => /\bblocks\b/i.test(line.split('|')[1] ?? ''))
  t.match(backup, [/`stele archive export /])
})
