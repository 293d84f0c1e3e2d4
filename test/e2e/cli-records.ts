// The part of cli.medium.test.ts that uses wallets, records, consents and the custodian, on that file's network.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { startChild } from '../../cli/devnet/children.ts'
import { generateBundles } from '../../interop/fhir/generator.ts'
import type { Outcome } from '../helpers/command-lines.ts'
import type { ProcessCluster } from '../helpers/dev.ts'
import { spawnStele } from '../helpers/stele.ts'

/** `stele` runs a command in `directory`. */
export async function useRecords(t: Test, network: ProcessCluster, directory: string, stele: (...args: string[]) => Promise<Outcome>): Promise<void> {
  const [home] = network.nodes
  const config = join(home!.folder, 'custodian.yaml')
  let custodian = await startChild('custodian', ['custodian', '--config', config, '--json'], home!.folder)
  t.teardown(() => custodian.stop())
  const passphraseFile = join(directory, 'passphrase')
  writeFileSync(passphraseFile, 'correct horse battery staple', { mode: 0o600 })
  const nodes = ['--rpc', ...network.nodes.map(({ rpc }) => rpc), '--genesis', network.genesis]
  const person = (name: string): string[] => ['--wallet', `${name}.json`, '--passphrase-file', passphraseFile, ...nodes]
  const json = async (...args: string[]): Promise<never> => {
    const { code, stdout, stderr } = await stele(...args, '--json')
    if (code !== 0) throw new Error(`${args.slice(0, 2).join(' ')}: ${stdout} ${stderr}`)
    return JSON.parse(stdout) as never
  }
  const enrol = async (name: string, kind: string): Promise<string> => {
    await json('wallet', 'new', ...person(name), '--member', '1', '--card', `${name}.card`)
    const { account }: { account: string } = await json('identity', 'enrol', '--config', config, '--kind', kind, '--card', `${name}.card`)
    await stele('wallet', 'enrolled', '--wallet', `${name}.json`, '--passphrase-file', passphraseFile, '--account', account)
    return account
  }

  const [patient, clinician] = await Promise.all([enrol('ana', 'patient'), enrol('rao', 'clinician')])
  t.match(await json('identity', 'enrol', '--config', config, '--kind', 'patient', '--card', 'ana.card'), { account: patient }, 'the same card is the same account')
  await stele('wallet', 'card', '--wallet', 'ana.json', '--passphrase-file', passphraseFile, '--relation', '0', '--card', 'again.card')
  t.match(await json('identity', 'enrol', '--config', config, '--kind', 'patient', '--card', 'again.card'), { account: patient }, 'and so is one that the wallet writes again')
  await json('identity', 'certify', '--config', config, '--account', clinician, '--attribute', 'role', '--value', 'physician')
  const [bundle] = generateBundles(1, 1)
  const observation = (JSON.parse(new TextDecoder().decode(bundle)) as { entry: { resource: { resourceType: string } }[] }).entry.find(({ resource }) => resource.resourceType === 'Observation')!.resource
  writeFileSync(join(directory, 'observation.json'), JSON.stringify(observation))
  const { record }: { record: string } = await json('record', 'put', '--config', config, '--subject', patient, '--file', 'observation.json', '--type', 'Observation', '--format', '1')
  writeFileSync(join(directory, 'asking.json'), JSON.stringify({ who: 'Dr Rao', device: 'ward 3', reason: 'a reason' }))
  const asking = [...person('rao'), '--subject', patient, '--record', record, '--details', 'asking.json']

  const refused = await stele('record', 'get', ...asking)
  t.match(refused, { code: 1, stdout: '', stderr: /CLIENT_ACCESS_DENIED/ }, 'without consent the answer is a denial')
  const { consent }: { consent: string } = await json('consent', 'grant', ...person('ana'), '--account', clinician, '--type', 'Observation', '--purpose', 'TREAT', '--days', '30')
  t.match(await stele('record', 'list', ...person('ana')), { code: 0, stdout: /Observation +clinical +N/ })
  await json('record', 'get', ...asking, '--out', 'read.json')
  t.equal(readFileSync(join(directory, 'read.json'), 'utf8'), readFileSync(join(directory, 'observation.json'), 'utf8'), 'what was put comes out, byte for byte')

  await custodian.stop()
  t.match(await stele('record', 'get', ...asking, '--wait', '4'), { code: 1, stdout: '', stderr: /CLIENT_KEY_NOT_RELEASED/ }, 'with the custodian stopped nobody can read')
  t.match(await stele('record', 'put', '--config', config, '--subject', patient, '--file', 'observation.json'), { code: 1, stderr: /CUSTODIAN_UNREACHABLE/ })
  custodian = await startChild('custodian', ['custodian', '--config', config, '--json'], home!.folder)
  t.match(await spawnStele(['custodian', '--config', config]), { code: 1, stderr: /LEDGER_LOCKED/ }, 'one custodian at a time on a data folder')
  await json('record', 'get', ...asking, '--out', 'again.json')

  await json('consent', 'revoke', consent, ...person('ana'))
  t.match(await stele('access', 'request', ...asking), { code: 1, stdout: /denied/ })
  t.match(await stele('consent', 'list', ...person('ana')), { code: 0, stdout: new RegExp(`${consent} +revoked`) })
  const trail = await stele('audit', '--each', ...person('ana'))
  const asked = new RegExp(`[0-9:]{8} UTC .*\\n.* account ${clinician.slice(0, 12)} at (?!unknown)\\S+: \\w+, proven\\n +in their own words: name "Dr Rao`)
  t.equal(trail.stdout.split('\n\n').filter((entry) => asked.test(entry)).length, 5, 'every request stands in the audit trail, with who made it by the ledger and the name that they gave, opened by the patient')

  await json('record', 'withdraw', '--config', config, '--subject', patient, '--record', record, '--reason', 'duplicate')
  t.match(await stele('record', 'list', ...person('ana')), { code: 0, stdout: /STATE\n.*withdrawn: duplicate/ }, 'the patient sees why')
  const reopening = ['record', 'reopen', '--config', config, '--since', '1']
  const confirmed = [...reopening, '--governance', join(home!.folder, 'governance.json'), '--yes']
  t.match(await stele(...reopening), { code: 0, stdout: /REASON\n.* duplicate/, stderr: /Nothing was changed/ })
  t.match(await json(...confirmed), { reopened: [{ subject: patient, records: 1 }] })
  t.match(await stele(...confirmed), { code: 0, stdout: /^Undid 0 withdrawals/ }, 'a repeat changes nothing')
  t.notMatch((await stele('record', 'list', ...person('ana'))).stdout, /withdrawn/)

  const desk = ['--config', config, '--account', clinician]
  const { signKeys: [stolen] }: { signKeys: [{ key: string }] } = await json('identity', 'keys', ...desk)
  await json('identity', 'suspend', ...desk)
  t.match(await stele('access', 'request', ...asking), { code: 1, stderr: /SUSPENDED/ }, 'who has the key of a suspended account gets nothing by it')
  t.match(await stele('identity', 'resume', ...desk, '--without', stolen.key), { code: 1, stderr: /KEY_LAST/ })
  await json('identity', 'resume', ...desk)
  t.match(await stele('access', 'request', ...asking), { code: 1, stdout: /denied/ })

  const nobodys = await stele('tx', 'cancel', '3f'.repeat(32), ...person('ana'))
  t.match(nobodys, { code: 1, stdout: /no voting node had it; they all reject it from now on\n/ })
  t.same(nobodys.stdout.match(/^node \d/gm)?.sort(), ['node 1', 'node 2', 'node 3'], 'every voter answered')
  t.match(await stele('hold', 'show', '--config', join(home!.folder, 'config.yaml')), { code: 0, stdout: /the node is not held/ })

  t.match(await stele('consent', 'grant', ...person('ana'), '--purpose', 'TREAT', '--days', '1'), { code: 2, stderr: /USAGE_GRANTEE/ })
  t.match(await stele('record', 'get', ...person('rao'), '--subject', 'xyz', '--record', record, '--details', 'asking.json'), { code: 2, stderr: /USAGE_NAME_UNKNOWN: no account matches "xyz"/ })
}
