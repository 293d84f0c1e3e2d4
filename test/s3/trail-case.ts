// A read is archived in the bucket and its block is pruned. Years later, a vote deletes it.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ASKED, enrol } from '../../bench/charts/chart-hospital.ts'
import * as stele from '../../client/index.ts'
import { S3Client } from '../../host/s3/client.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { ObjectLog } from '../../storage/object-log.ts'
import { eventually } from '../helpers/dev.ts'
import { NODE_FLAGS } from '../helpers/home.ts'
import { restartWith } from './restart-with.ts'

const PRELOADS = [
  './later-clock.js',
  './prompt-archive.js',
  '../helpers/time/short-erasure.js',
].map((path) => `--import=${import.meta.resolve(path)}`)

export async function archivedTrail(t, { site, seaweed, commands, config }) {
  const { network, hospital } = site
  const { folder, data, rpc } = network.nodes[0].process
  const { chain, transport } = hospital.client
  const { now } = Date
  t.teardown(() => void (Date.now = now))
  config.set('prune', { keepBlocks: 1 })
  writeFileSync(join(folder, 'config.yaml'), config.toString())
  await restartWith(network, [...NODE_FLAGS, ...PRELOADS])

  async function run(...args) {
    const { code, stdout, stderr } = await commands.run(...args, '--config', 'custodian.yaml')
    if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}`)
    return stdout
  }
  const governance = ['--governance', 'governance.json']
  const parameters = JSON.parse((await commands.run('member', 'parameters', '--rpc', rpc)).stdout)
  writeFileSync(join(folder, 'often.json'), JSON.stringify({ ...parameters, snapshotBlocks: 8 }))
  await run('member', 'propose', 'parameters', '--parameters', 'often.json', ...governance)
  writeFileSync(join(folder, 'deletion.yaml'), 'feature: trailDeletion\nyears: 1\n')
  t.match(await run('feature', 'vote', 'deletion.yaml', ...governance), 'trailDeletion is now on')

  const { client: patient, tags } = await enrol(hospital, 'patient')
  const physician = stele.createClient({
    chain,
    transport,
    account: site.physicianWallet.account(0),
  })
  const subject = patient.signer().id
  const grantee = { account: physician.signer().id }
  await stele.grantConsent(patient, { grantee, purposes: ['TREAT'], days: 2 }, tags)
  await run(
    'record',
    'put',
    '--file',
    'deletion.yaml',
    '--subject',
    Buffer.from(subject).toString('hex'),
  )
  await stele.readChart(physician, { ...ASKED, subject })
  const before = await eventually(
    () => stele.listAudit(patient),
    ({ entries }) => entries[0]?.details && entries[0].bundle,
  )
  const [{ height, decision, timeMs }] = before.entries
  const inMailbox = async () =>
    new ObjectLog({ directory: join(data, 'mailbox/objects') }).keysWith(decision.request).length
  t.equal(await inMailbox(), 1)

  let shiftMs = 0
  Date.now = () => now() + shiftMs
  const block = () => enrol(hospital, 'clinician')
  async function nextPeriod() {
    process.kill(network.nodes[0].process.pid, 'SIGUSR2')
    shiftMs += 90 * DAY_MS
    await eventually(block, Boolean)
  }
  for (let i = 0; i < 8; i++) await block()
  await nextPeriod()
  await eventually(
    () => block().then(() => patient.call('node_info', {})),
    ({ firstHeight }) => firstHeight > height,
  )
  await nextPeriod()
  await eventually(inMailbox, (count) => count === 0)

  await seaweed.kill()
  await t.rejects(
    stele.listAudit(patient, { retries: 0 }),
    { code: 'VAULT_UNAVAILABLE' },
    'not a short trail',
  )
  await seaweed.restart()
  const after = await eventually(() => stele.listAudit(patient), Boolean)
  t.strictSame(after, before, 'the same entry, with open details and a proof that the SDK verified')
  const bucket = new S3Client(seaweed.config)
  // The patient's account is left out: segments of the search index list it.
  const secrets = [grantee.account, decision.request]
  const objects = await Array.fromAsync(bucket.list(''), ({ key }) => bucket.get(key))
  t.notOk(
    secrets.some((each) => Buffer.concat(objects).includes(each)),
    'the bucket names neither the reader nor the request',
  )

  for (let i = 0; i < 4; i++) await nextPeriod()
  const { warnings } = await eventually(
    () => stele.listAudit(patient),
    ({ entries }) => entries.length === 0,
  )
  t.ok(warnings[0].kind === 'deleted' && warnings[0].completeFromMs > timeMs)
}
