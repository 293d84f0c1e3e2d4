// The guide's hospital `park` loses its passphrases, and lets its last certificate expire.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { issueCertificates } from '../../cli/setup/authority.ts'
import { writeCertificate } from '../../cli/setup/certificates.ts'
import { openOffline } from '../../cli/setup/offline.ts'
import { poll } from '../../primitives/async/retry.ts'
import { atDay } from '../helpers/time/at-day.ts'

const RUNBOOK = readFileSync(new URL('../../docs/operators/runbooks.md', import.meta.url), 'utf8')
  .split('### A lost governance passphrase')[1]
  .split('\n#')[0]
const eventually = (ask) => poll(ask, { until: Boolean, pauseMs: 250, attempts: 480 })
const fill = (text, words) => text.replaceAll(/\b[A-Z]+\b/g, (word) => words[word] ?? word)

/** Types as park's operator, who knows only the new passphrase. */
const atPark = (guide, script) =>
  guide.type(`(cd park; unset STELE_TLS_CA; export STELE_PASSPHRASE='a new one'\n${script})`)

/** Follows the runbook. The new offline folder is `safe/new`. */
export async function losePassphrases(t, guide, voters) {
  const words = { NEW: '../safe/new', MEMBER: '$member', NAME: 'park', NODE: '$member' }
  const type = (script) => atPark(guide, fill(script, words))
  await guide.type(`member=$(sed -n 's/^member: //p' park/custodian.yaml)`)
  await type(
    'stele backup --config config.yaml --to ../earlier --passphrase-file secrets/backup-passphrase',
  )

  const [make, propose, vote, install] = RUNBOOK.match(/(?<=```sh\n).*?(?=```)/gs)
  t.match(await type(make), 'a new private authority')
  const [PROPOSAL] = /^[0-9a-f]{64}$/m.exec(await type(propose))
  for (const name of voters)
    await guide.type(`(cd ${name}\n${fill(vote, { PROPOSAL, OFFLINE: `../safe/${name}` })})`)
  await type(install)
  const restored = await type(
    'stele restore ../earlier/node* --out ../drill --offline NEW; ls ../drill',
  )
  t.match(restored, /^genesis.json$/m, 'the new folder opens a backup from before the loss')

  const examined = await type('rm secrets/operator-passphrase; stele doctor || echo "exit $?"')
  t.match(examined, /^fail .*operator-passphrase.*^exit 3/ms)
  const [fetchCommand] = /stele setup fetch .*/.exec(examined)
  await type(fetchCommand.replace('FOLDER', 'NEW'))
  // The ledger takes this only with both new keys.
  const announced = await type(
    'stele custody recover --dir . --governance NEW/governance.json --governance-passphrase-file <(echo a new one) || echo "exit $?"',
  )
  t.match(announced, /^exit 3/m, 'the hospital can use its governance key again')
}

/** Gives park certificates that have all expired. A service reads them at its next start. */
export async function expireCertificates(guide) {
  const offline = join(guide.folder, 'safe/park')
  const { authority } = await openOffline(offline, guide.env.STELE_PASSPHRASE)
  const issued = await atDay(-2000, () => issueCertificates(authority, ['localhost']))
  await writeCertificate(join(guide.folder, 'park'), { ...issued, ca: authority.root })
}

/** Stops `hill`, so that finality and every read need park's node. */
export async function checkExpiredNode(t, guide) {
  const probe = (path) => fetch(`http://127.0.0.1:${guide.port(8636)}${path}`)
  const isOtherwiseReady = () =>
    probe('/readyz?exclude=certificate').then(
      ({ ok }) => ok,
      () => false,
    )
  t.ok(await eventually(isOtherwiseReady), 'the node starts with an expired certificate')
  t.match(await (await probe('/readyz')).text(), /^\[-\]certificate has expired.*rpc\nnot ready/m)
  const refused = await fetch(`https://localhost:${guide.port(8632)}`).catch(({ cause }) => cause)
  t.equal(refused.code, 'CERT_HAS_EXPIRED')

  guide.running.hill.child.kill('SIGTERM')
  await guide.running.hill.succeeds()
  const chart = await guide.type(
    `STELE_TLS_CA=city/tls/ca.pem stele chart --wallet rao.json --subject "$ana" --reason expiry`,
  )
  t.match(chart, /Observation .* city/, 'it still votes, and releases its shares')

  t.match(await atPark(guide, 'stele setup renew --dir . --offline ../safe/new'), 'must import')
  guide.running.park.child.kill('SIGHUP')
  t.ok(await eventually(async () => (await probe('/readyz')).ok), 'a renewal opens its listener')
}
