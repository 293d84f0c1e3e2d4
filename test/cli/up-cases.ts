// Runs `stele up` as a user does: started, used by name, and stopped. up-kills.long.test.ts kills it.
// test/package/install.long.test.ts tells this story, because it needs such a network anyway.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UNSENT_FEED } from '../../cli/demo/sample-feed.ts'
import { startDevNetwork } from '../../cli/devnet/dev-network.ts'
import { readContexts } from '../../cli/support/contexts/context-file.ts'
import { chainFromGenesis, createClient, http } from '../../client/index.ts'
import * as portal from '../../main/sdk/portal.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { processesOf, startUp } from '../helpers/networks/up.ts'

async function readManual(t, { docs, portal, gateways }) {
  t.notOk(gateways.some((gateway) => new URL(gateway.portal).origin === new URL(docs).origin))
  for (const site of [docs, `${portal}/docs`])
    t.match(await (await fetch(`${site}/patients/join.html`)).text(), /<h1 id="join/)
  t.equal((await fetch(`${docs}/search/pagefind.js`)).status, 200)
  t.equal((await fetch(`${portal}/docs/search/pagefind.js`)).status, 404)
}

/** `project` has the package. Returns the line of JSON, and a function that stops the network. */
export async function upThroughNpx(t, project, env) {
  /** Too deep for the custodians' sockets. */
  const data = join(project, 'a-folder-with-a-long-name'.repeat(3))
  const contexts = env.STELE_CONTEXTS
  const start = (through, ...flags) =>
    startUp(t, ['--data', data, ...flags], env, { through, cwd: project })

  const up = start('npx', '--json')
  const ready = JSON.parse(await up.printed(/\n/))
  t.match(ready, {
    genesis: join(data, 'genesis.json'),
    context: { name: 'dev', file: contexts },
    nodes: { length: 4, 0: { rpc: /^http:\/\/127\.0\.0\.1:/ } },
    members: {
      length: 4,
      1: { member: 2, name: 'lakeside-clinic', custodian: /custodian\.yaml$/ },
    },
    people: [{ name: 'ana', kind: /^patient$/, accounts: [{ member: 1 }, { member: 3 }] }],
  })
  t.match(await start('package').ended, { code: 1, stderr: /already running/ })
  await t.test('it serves the manual, and its search only apart from the portals', (t) =>
    readManual(t, ready),
  )

  async function stop() {
    process.kill(Number(readFileSync(join(data, 'up.lock.pid'), 'utf8')), 'SIGINT')
    t.match(await up.ended, { code: 0, stdout: /^[^\n]+\n$/ })
    t.strictSame(processesOf(data), [])
    t.match(readContexts(contexts), { current: null, contexts: [{ name: 'dev' }] })
  }
  return { ready, stop }
}

/** Needs the sample people untouched. The commands run in `folder`. */
export async function useByName(t, ready, folder, env) {
  const data = ready.keys
  const accountOf = (name: string): string =>
    ready.people.find((each: { name: string }) => each.name === name).accounts[0].account
  const cli = new CommandLine(folder, env)
  t.teardown(() => cli.stop())
  const json = async (...args: string[]) => {
    const { code, stdout, stderr } = await cli.run(...args, '--json')
    if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}`)
    return JSON.parse(stdout)
  }

  await t.test('the records are stored once, and some are restricted', async (t) => {
    const records: { version: number; sections: { confidentiality: string }[] }[] = await json(
      'record',
      'list',
    )
    t.strictSame([...new Set(records.map(({ version }) => version))], [1])
    t.ok(records.some(({ sections }) => sections.at(-1)!.confidentiality !== 'N'))
    const again = ['record', 'put', '--fhir', join(data, 'people/ana/city-hospital.fhir.json')]
    t.match(await cli.run(...again), { code: 0, stderr: /using context dev as city-hospital/ })
    t.equal((await json('record', 'list')).length, records.length)
  })

  await t.test('the records office has one held message and one likely duplicate', async (t) => {
    const adler = ready.people.find(({ name }) => name === 'adler')
    const wallet = await openWallet(adler.wallet, readFileSync(adler.passphraseFile, 'utf8').trim())
    const chain = chainFromGenesis(readGenesis(ready.genesis))
    const transport = http(ready.nodes[0].rpc)
    t.teardown(() => transport.close())
    const client = createClient({ chain, transport, account: wallet.account(0) })
    const at = { member: 1, portal: ready.portal }
    t.match((await portal.listHeldMessages(client, at)).items, {
      length: 1,
      0: { state: 'doubt' },
    })
    t.equal((await portal.suggestDuplicatePatients(client, at)).items.length, 1)
    t.notOk(existsSync(join(data, 'city-hospital', UNSENT_FEED)), 'a restart has nothing to send')
  })

  await t.test('an institution finds its patients through the custodian', async (t) => {
    await json('identity', 'patient', '--account', 'ben', '--name', 'Ben Silva')
    for (const text of ['mrn-1001', 'urn:example:mrn|MRN-1001', accountOf('ana').slice(0, 8)]) {
      t.match(await json('identity', 'patient', '--account', text), { account: accountOf('ana') })
    }
    t.match(await cli.run('identity', 'suspend', '--account', 'Silva'), {
      code: 2,
      stderr: /USAGE_NAME_AMBIGUOUS[^]*Ana Silva[^]*Ben Okafor/,
    })
    const listed = await json('record', 'list', '--as', 'city-hospital', '--subject', 'mrn-1001')
    t.strictSame(listed, await json('record', 'list', '--as', 'ana'))
    const elsewhere = ['identity', 'patient', '--as', 'lakeside-clinic', '--account', 'ana']
    t.match(await cli.run(...elsewhere), { code: 2, stderr: /USAGE_NAME_UNKNOWN/ })
  })

  await t.test('staff are found in the directories, and ids by their prefixes', async (t) => {
    await json('staff', 'add', '--as', 'st-brigid', '--account', 'castellano', '--name', 'Dr Ito')
    const grant = ['consent', 'grant', '--purpose', 'TREAT', '--days', '2', '--account']
    const granted = await eventually(() => json(...grant, 'ito'), Boolean)
    const [listed] = await eventually(
      () => json('consent', 'list'),
      (list) => list.length > 0,
    )
    t.match(listed, { id: granted.consent, grantee: { account: accountOf('castellano') } })
    t.match(await cli.run(...grant, 'Dr'), { code: 2, stderr: /USAGE_NAME_AMBIGUOUS[^]*Dr Rao/ })

    const { record } = (await json('record', 'list')).find(
      ({ sections }: { sections: { confidentiality: string }[] }) =>
        sections.at(-1)!.confidentiality === 'N',
    )
    const get = ['record', 'get', '--as', 'castellano', '--subject', 'ana@city-hospital']
    t.match(
      await cli.run(...get, '--record', record.slice(0, 10), '--reason', 'rash', '--out', 'r'),
      {
        code: 0,
      },
    )
    const trail = await eventually(
      () => json('audit', '--as', 'weber', '--subject', 'ana'),
      (entries) => entries.length === 3,
    )
    const isOpening = ({ sentence }) => /Weber.* opened the patient's audit trail/.test(sentence)
    t.equal(trail.filter(isOpening).length, 1, 'her reading leaves one entry')
    t.match(
      trail.find((entry) => !isOpening(entry)),
      { details: { reason: 'rash' }, sentence: /^Dr Ito, / },
      'the auditor sees why',
    )
    t.match(await json('consent', 'revoke', granted.consent.slice(0, 6)), {
      consent: granted.consent,
    })
    t.match(await cli.run('consent', 'revoke', '0'.repeat(12)), { code: 2 })
  })

  await t.test('the context is not used with the nodes of another network', async (t) => {
    const other = await startDevNetwork({ nodes: 1, directory: join(folder, 'other') })
    t.teardown(other.stop)
    const rpc = ['--rpc', other.nodes[0]!.rpc]
    t.match(await cli.run('consent', 'list', ...rpc), { code: 2, stderr: /required option/ })
    t.match(await cli.run('consent', 'list', '--as', 'ana', ...rpc), {
      code: 2,
      stderr: /belongs to another network/,
    })
    t.match(await cli.run('consent', 'list', '--rpc', ready.nodes[2].rpc), { code: 0 })
  })
}
