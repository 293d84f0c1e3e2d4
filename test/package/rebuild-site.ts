// Destroys the guide's first institution with its backups, and rebuilds it by the guide's command.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { poll } from '../../primitives/async/retry.ts'

const PAGE = readFileSync(new URL('../../docs/operators/backup.md', import.meta.url), 'utf8')
const REBUILD = /^stele restore --dir .*/m
  .exec(PAGE)[0]
  .replace('/srv/stele', 'city')
  .replace('/media/usb/offline', 'safe/city')
  .replace('stele.lake.example:8602', 'localhost:8612')
  .replace('lake-ca.pem', 'lake/tls/ca.pem')
const eventually = (ask) => poll(ask, { until: Boolean, pauseMs: 1_000, attempts: 120 })

export async function rebuildSite(t, guide, voters) {
  const refused = (command) => guide.type(`! ${command}`)
  const offline = () =>
    ['governance.json', 'recovery.json'].map((name) =>
      readFileSync(join(guide.folder, 'safe/city', name), 'utf8'),
    )
  const patient = 'stele identity patient --dir city --account "$ana"'
  await guide.type(`${patient} --identifier 'urn:mrn|never-backed-up'`)
  await guide.type("stele staff publish --dir city --institution 'City Hospital'")
  await guide.type('stele wallet new --wallet kim.json --member city --card kim.card')
  await guide.type(
    "stele identity enrol --dir city --kind clinician --card kim.card --name 'Dr Kim'",
  )
  guide.running.city.child.kill('SIGINT')
  await guide.running.city.closed
  await guide.type('unset STELE_TLS_CA; rm -r city; mkdir empty')
  const before = offline()

  const fromEmpty = REBUILD.replace('restore', 'restore empty')
  t.match(await refused(fromEmpty), /BACKUP_INCOMPLETE[^]*without naming one/)
  t.match(await refused(REBUILD), /these will be missing[^]*--without-backup/)
  t.notOk(existsSync(join(guide.folder, 'city/site.json')), 'nothing is written without a yes')

  const run = await guide.begin(`${fromEmpty} --without-backup`)
  const printed = await run.shows(/^ {6}(stele member rebuild .*)\n/m)
  const fingerprint = await run.shows(/what you read out: (\S+)\n/)
  const commandAt = (name, heard = fingerprint) =>
    printed
      .replace(/ FINGERPRINT /, ` ${heard} `)
      .replace(/ DIR --offline OFFLINE$/, ` ${name} --offline safe/${name}`)
  const [sender] = voters
  t.match(await refused(commandAt(sender, '0'.repeat(24))), /not that of this request/)
  t.match(await refused(commandAt(sender).replace(' --end-delay', '')), /--keep-delay/)
  for (const name of voters) t.comment(await guide.type(commandAt(name)))
  t.match(await run.succeeds(), /the recovery has ended/)
  t.comment(run.output)
  t.strictSame(offline(), before, 'the offline folder has gained no key')

  await guide.start(['stele run --dir city'])
  t.match(await guide.type(patient), /never-backed-up/i, 'the patient has her number')
  t.match(await guide.type('stele staff list --dir city'), /^City Hospital[^]*Dr Kim/)
  t.match(await guide.type('stele feed status --dir city'), 'no acknowledged message is missing')
  const chart = 'export STELE_TLS_CA="$PWD/city/tls/ca.pem"; stele chart --wallet ana.json || true'
  t.ok(await eventually(async () => /Hemoglobin/.test(await guide.type(chart))), 'her chart opens')
  t.match(await guide.type(REBUILD), 'nothing was changed', 'a running institution is left alone')
}
