/** The steps by which a fifth member joins the fixture of 0.4.0, stores a chart, and is removed. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { waitUntil } from '../network.ts'
import { asPatient, configFlags, custodyStatus, DEPARTED, governanceFlags } from './requests.ts'
import { importWeight, NUMBERS, SUCCESSOR, waitForRepair, walletFlags } from './requests.ts'

const NODE = `${DEPARTED.folder}/config.yaml`
const CUSTODIAN = `${DEPARTED.folder}/custodian.yaml`

/** The first of `voters` proposes the change, and the others vote for it. */
export async function decide(f: Fixture, voters: string[], ...change: string[]): Promise<void> {
  const [first, ...others] = voters.map(governanceFlags)
  const { proposal } = await f.stele.json('member', 'propose', ...change, ...first)
  for (const flags of others) await f.stele.json('member', 'vote', proposal, ...flags)
}

export async function waitForVoters(f: Fixture, count: number): Promise<void> {
  await waitUntil(`${count} voters`, async () => (await custodyStatus(f)).voters.length === count)
  await f.stele.json('member', 'wait')
}

export async function fifthMemberJoins(f: Fixture): Promise<void> {
  const { member, folder } = DEPARTED
  const [p2p, rpc] = await freePorts(2)
  const address = `/ip4/127.0.0.1/tcp/${p2p}`
  mkdirSync(join(f.folder, folder), { mode: 0o700 })
  f.write(`${folder}/passphrase`, 'made-up passphrase of the fifth member\n')
  const keygen = `keygen --join --member ${folder} --number ${member} --out ${folder}`
  const flags = `--address ${address} --rpc-port ${rpc} --passphrase-file ${folder}/passphrase`
  await f.stele.json(...`${keygen} ${flags}`.split(' '))
  const common = { genesis: '../genesis.json', passphraseFile: 'passphrase', 'admin.port': 0 }
  f.stele.configure(CUSTODIAN, common)
  f.stele.configure(NODE, {
    ...common,
    'p2p.listen': [address],
    'p2p.routes': f.running.nodes.map((node) => `${node.id}=${node.p2p.split('/p2p/')[0]}`),
    consensus: { tickMs: 300, electionTicks: 7 },
  })

  await decide(f, MEMBERS.slice(0, 3), 'add', '--card', `${folder}/member.json`)
  await f.stele.run('member', 'peers', '--out', `${folder}/peers.json`)
  await f.stele.start('start', NODE)
  await waitForVoters(f, 5)
  await f.stele.start('custodian', CUSTODIAN)
  await waitForRepair(f)
}

export async function fifthMemberStores(f: Fixture): Promise<void> {
  const { member, folder } = DEPARTED
  mkdirSync(join(f.folder, 'people/hana'), { mode: 0o700 })
  f.write('people/hana/passphrase', 'made-up passphrase of hana\n')
  await asPatient(f, 'hana', `wallet new --member ${member} --card hana.card`)
  const enrol = `identity enrol --kind patient --card hana.card --identifier ${NUMBERS}|hana`
  const { account } = await f.stele.json(...enrol.split(' '), ...configFlags(folder))
  rmSync(join(f.folder, 'hana.card'))
  await f.stele.run('wallet', 'enrolled', '--account', account, ...walletFlags('hana'))
  f.notes.accounts.hana = account
  await asPatient(f, 'hana', 'consent grant --account rao --purpose TREAT --days 730')
  for (const value of [51.5, 52.5]) await importWeight(f, folder, value)
  await waitForRepair(f)
}

/** Its folder stays in the fixture, as the member left it. */
export async function fifthMemberIsRemoved(f: Fixture): Promise<void> {
  await f.stele.stop([CUSTODIAN])
  await decide(f, MEMBERS, 'remove', '--member', `${DEPARTED.member}`)
  await waitForVoters(f, 4)
  await f.stele.stop([NODE])
  await waitForRepair(f, DEPARTED.member)
}

export async function nameSuccessor(f: Fixture): Promise<void> {
  const vote = `custody vote-successor --departed ${DEPARTED.member} --successor ${SUCCESSOR.member}`
  for (const folder of MEMBERS.slice(0, 3))
    await f.stele.json(...vote.split(' '), ...governanceFlags(folder))
}

/**
 * Announces the recovery, and stops the network within the delay. That lasts three seconds on a
 * development network, so the command would go on to restore, were the custodian not running.
 */
export async function announceRecovery(f: Fixture): Promise<void> {
  await assert.rejects(
    f.stele.json('custody', 'recover', ...governanceFlags(SUCCESSOR.folder)),
    /CUSTODY_CUSTODIAN_RUNNING/,
  )
  const { recovery } = (await custodyStatus(f)).members[SUCCESSOR.member - 1]
  await f.stop()
  assert.ok(Date.now() < recovery.from, 'the network stopped after the delay; generate it again')
}
