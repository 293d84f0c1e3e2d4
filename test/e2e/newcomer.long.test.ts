// Goal: an institution that joined by vote is as good as one of genesis: it enrols, keeps records, releases keys; and what was written before a change of members is read and proved after it.
// Method: the newcomer has real processes and the command line, as its staff would use them.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { startChild } from '../../cli/devnet/children.ts'
import type { Child } from '../../cli/devnet/children.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { QuietTown } from '../helpers/networks/quiet-town.ts'

t.setTimeout(290_000)
// The runner preloads modules, which the processes started here must not get.
delete process.env['NODE_OPTIONS']

t.test('a patient of a newcomer: enrolled, written about, read by a physician, before and after the newcomer got other keys', async (t) => {
  const directory = shortFolder(t)
  const shell = new CommandLine(directory)
  t.teardown(() => shell.stop())
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await shell.run(...args, '--json')
    if (code !== 0) throw new Error(`stele ${args.join(' ')} exited with ${code}: ${stdout}${stderr}`)
    return JSON.parse(stdout.trim().split('\n').at(-1)!)
  }
  const town = new QuietTown(directory, { stele: run, apart: [4] })
  t.teardown(() => town.stop())
  await town.start(3)
  await town.join(4, 4, [1, 2])
  t.same(await town.settled(), [1, 2, 3, 4])
  const { folder, custodian: config, rpc } = town.post(4)
  const secret = ['--passphrase-file', join(folder, 'passphrase')]
  const node = ['--genesis', town.genesis, '--rpc', rpc]
  const startCustodian = (): Promise<Child> => startChild('custodian', ['custodian', '--config', config, '--json'], folder)
  let custodian = await startCustodian()
  t.teardown(() => custodian.stop())

  const file = (name: string): string => join(directory, name)
  const person = async (name: string, kind: string): Promise<string> => {
    await run('wallet', 'new', '--wallet', file(`${name}.json`), '--member', '4', '--card', file(`${name}.card`), ...secret, ...node)
    const { account } = await run('identity', 'enrol', '--config', config, '--kind', kind, '--card', file(`${name}.card`))
    t.equal((await shell.run('wallet', 'enrolled', '--wallet', file(`${name}.json`), '--account', String(account), ...secret)).code, 0)
    return String(account)
  }
  const [ana, rao] = [await person('ana', 'patient'), await person('rao', 'clinician')]
  for (const [attribute, value] of [['role', 'physician'], ['licence', 'active']] as const) await run('identity', 'certify', '--config', config, '--account', rao, '--attribute', attribute, '--value', value)
  const observation = { resourceType: 'Observation', id: 'haemoglobin', status: 'final', code: { coding: [{ system: 'http://loinc.org', code: '718-7' }] }, valueQuantity: { value: 13.1 } }
  writeFileSync(file('bundle.json'), JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: [{ resource: observation }] }))
  const { record } = await run('record', 'put', '--config', config, '--subject', ana, '--fhir', file('bundle.json'), '--format', '1')
  await run('consent', 'grant', '--wallet', file('ana.json'), '--account', rao, '--type', 'Observation', '--purpose', 'TREAT', '--days', '30', ...secret, ...node)
  writeFileSync(file('asking.json'), JSON.stringify({ who: 'Dr Rao', device: 'ward 3', reason: 'anaemia' }))
  const read = async (name: string): Promise<unknown> => {
    await run('record', 'get', '--wallet', file('rao.json'), '--subject', ana, '--record', String(record), '--details', file('asking.json'), '--out', file(name), ...secret, ...node)
    return JSON.parse(readFileSync(file(name), 'utf8'))
  }
  t.match(await read('first.json'), { valueQuantity: { value: 13.1 } })

  await town.rotateMember(4, [1, 2, 3])
  await town.settled()
  await custodian.stop()
  custodian = await startCustodian()
  t.match(await read('second.json'), { valueQuantity: { value: 13.1 } }, 'its registration was certified by voters with other keys')
  const trail = await shell.run('audit', '--each', '--wallet', file('ana.json'), ...secret, ...node)
  t.equal(trail.stdout.match(/allowed, proven/g)?.length, 2, trail.stdout + trail.stderr)
})
