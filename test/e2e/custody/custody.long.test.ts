// Loses a custodian, a node's shares, a node and a member. Every record survives.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readStatus } from '../../../cli/commands/custody/repair-status.ts'
import { getChartLog, sendAndWait } from '../../../client/actions/index.ts'
import { listCopies, OLD_COPIES_MAX } from '../../../custodian/backup/backup-copy.ts'
import { IndexProgress } from '../../../custodian/search/index-progress.ts'
import { Backups } from '../../../custodian/backup/backups.ts'
import { itemsOf, textOf } from '../../../custodian-api/labels/items.ts'
import { proveKeeper, createProvenState } from '../../../custodian/erasure/proven-erasures.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { keyRecoveryBytes } from '../../../primitives/calls/charts/charts.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createSealKeyPair } from '../../../privacy/seal.ts'
import { eventually } from '../../helpers/dev.ts'
import { shortenRecoveryDelay } from '../../helpers/time/short-waits.ts'
import { startCustodyScene } from './custody-scene.ts'

t.setTimeout(290_000)
shortenRecoveryDelay(t)
delete process.env['NODE_OPTIONS']

const scene = await startCustodyScene(t)
const { town, cli, configOf, as, governing, asPerson, attempt, stele } = scene
const { startCustodian, stopCustodian, startCustodianApart, killCustodian } = scene
const { put, write, chartOf, statusNow, revisionOf, heldBy, problemsOfFirst } = scene
const { metrics, keysOf, knowledge, hospital, ana, cy, bo, rao } = scene

t.test('an import costs no backup unless the identity is new', async (t) => {
  t.equal(await revisionOf(cy), 1, 'a patient without records has a backup')
  const before = await revisionOf(ana)
  await put(1, 'ana', ['a1', 'a2', 'practitioner'])
  t.equal(await revisionOf(ana), before + 1)
  await put(1, 'ana', ['a1', 'a2', 'practitioner'])
  t.equal(await revisionOf(ana), before + 1)
  await put(2, 'bo', ['b1'])
})

t.test(
  'a node that returns without its disk raises the alarm until it is dealt shares',
  async (t) => {
    await town.retire(4)
    await put(1, 'ana', ['a3'])
    await stopCustodian(1)
    rmSync(join(town.post(4).folder, 'data', 'shares'), { recursive: true })
    await town.boot(town.post(4))
    await eventually(problemsOfFirst, (text) => text.includes('packs cannot spare a holder'))
    t.match(await metrics(), /^stele_packs_at_risk [1-9]/m)
    const status = await cli.run('custody', 'status', ...as(1))
    t.match(status, { code: 3, stdout: /no spare holder; needs repair/ })
    const { json } = await attempt(
      'member',
      'preflight',
      ...as(1),
      '--kind',
      'remove',
      '--member',
      '3',
      '--now',
    )
    t.match(json.warnings.join(), /packs of member 1 would have too few holders/)
    await startCustodianApart(1)
    await heldBy([1, 2, 3, 4], 3)
    await eventually(problemsOfFirst, (text) => text === '')
    t.equal((await cli.run('custody', 'status', ...as(1))).code, 0)
  },
)

t.test('the operator key alone cannot start a recovery, but can cancel one', async (t) => {
  const { client } = hospital
  const key = createSealKeyPair(client.random).publicKey
  const signature = client.signer().signer.sign(keyRecoveryBytes(client.chain.id, 1, 1, key))
  const args = { number: 1, key, signature }
  const refusal = await sendAndWait(client, {
    contract: 'charts',
    call: 'startRecovery',
    args,
  }).catch((error) => error)
  t.equal(refusal.code, 'TX_PROOF_INVALID')
  const operator = join(town.post(1).folder, 'operator.json')
  t.not((await attempt('custody', 'recover', ...as(1), '--governance', operator)).code, 0)
  t.equal((await statusNow()).members[0].recovery, null)

  const running = await attempt('custody', 'recover', ...governing(1))
  t.equal(running.json.error.code, 'CUSTODY_CUSTODIAN_RUNNING')
  await eventually(problemsOfFirst, (text) => text.includes('key recovery 1'))
  t.match(await metrics(), /^stele_key_recovery_open 1/m)
  t.same(await stele('custody', 'cancel', ...as(1)), { cancelled: 1 })
  t.same(await stele('custody', 'cancel', ...as(1)), { cancelled: null })
})

t.test("a custodian's whole folder is recovered, without what was erased", async (t) => {
  const single = ['--subject', cy, '--file', 'why.json', '--format', '1']
  const { record: unpacked } = await stele('record', 'put', ...as(1), ...single)
  await write('forgotten')
  await stele('identity', 'patient', ...as(1), '--account', ana, '--forget-labels')
  // No entry holds these labels, and there are so many that later copies are increments.
  const verdicts = Array.from({ length: 300 }, (_, i) => ({
    name: `Flag/${i}`,
    confidentiality: 'R',
    sensitivities: [],
  }))
  await hospital.door.rememberLabels(fromHex(ana), { verdicts, resources: [] })
  await put(1, 'ana', ['a1', 'a2', 'a3'])
  await stele('identity', 'patient', ...as(1), '--account', ana, '--identifier', 'urn:card|7')
  const copies = await (
    await keysOf(1)
  ).patients.labels.read(fromHex(ana), ({ mark }) => mark.copies)
  t.equal(copies.length, 2, 'a full copy and an increment')
  const [{ record: erased }] = await put(1, 'ana', ['erased'])
  const revision = await revisionOf(ana)
  await write('last')
  await killCustodian(1)
  t.equal(await revisionOf(ana), revision + 1, 'no backup followed the last write')
  const subjects = [ana, cy, toHex(hospital.client.signer().id)]
  const before = await knowledge(1, subjects)
  t.match(JSON.stringify(before.files), /Observation\/erased/)
  rmSync(configOf(1).dataDir, { recursive: true })
  const args = { subject: fromHex(ana), records: [fromHex(erased)] }
  await sendAndWait(hospital.client, { contract: 'charts', call: 'erase', args })
  await stele('erasure', 'skip-delay', '--all', '--yes', ...governing(1))
  t.match(await cli.run('custodian', ...as(1)), { code: 1, stderr: /stele custody recover/ })

  const report = await stele('custody', 'recover', ...governing(1))
  t.match(report, { state: /^complete$/, number: 2, charts: 3 })
  t.same([report.lostRecords, report.withoutTagKey], [[{ subject: cy, record: unpacked }], []])
  t.equal((await statusNow()).members[0].recovery.until, 0)
  const after = await knowledge(1, subjects)
  const gone = Object.keys(before.packs).filter((pack) => !(pack in after.packs))
  t.equal(gone.length, 1, 'only the pack of the erased record stays lost')
  delete before.packs[gone[0]]
  t.same([after.packs, after.tagKeys], [before.packs, before.tagKeys])
  t.same(
    after.files.map(({ identity }) => identity),
    before.files.map(({ identity }) => identity),
  )
  const labelsIn = (known) =>
    known.files.flatMap(({ labels }) => itemsOf(labels).map(textOf)).sort()
  t.same(
    labelsIn(after),
    labelsIn(before).filter((text) => !text.includes('Observation/erased')),
  )
  t.ok(labelsIn(after).includes('["Condition/last","R",[]]'))
  t.notMatch(JSON.stringify(after.files), /forgotten/)
  t.match(JSON.stringify(after.files), /Observation\/a1/)
  t.notMatch(JSON.stringify(after.files), /Observation\/erased/)
  const trail = await stele('audit', ...asPerson('cy'))
  t.match(trail, [{ details: { who: 'Key recovery', reason: /restored its keys/ } }])

  await startCustodian(1)
  t.same(await put(1, 'ana', ['a1', 'a2', 'a3', 'practitioner']), [], 'the notes are back')
  const { chart } = await getChartLog(hospital.client, fromHex(ana))
  t.equal(listCopies(chart).length, 1, 'the copies that knew the erased record are erased')
})

t.test('after a node is replaced and a fifth member joins, five hold every pack', async (t) => {
  await stopCustodian(1)
  await town.retire(3)
  await town.replace(3, 5, [1, 2, 4])
  t.same(await town.settled(), [1, 2, 4, 5])
  await town.join(5, 6, [1, 2, 4])
  t.same(await town.settled(), [1, 2, 4, 5, 6])
  const second = await attempt(
    'member',
    'preflight',
    ...as(1),
    '--kind',
    'remove',
    '--member',
    '4',
    '--now',
  )
  t.match(second.json.warnings.join(), /packs of member 1 would have too few holders/)

  const path = town.post(1).custodian
  const usual = readFileSync(town.post(1).custodian, 'utf8')
  writeFileSync(path, `${usual}\nrepairPacksPerSecond: 1\n`)
  await startCustodianApart(1)
  writeFileSync(path, usual)
  const { repair } = await eventually(
    () => readStatus(hospital),
    (now) => now.repair?.dealt > 0,
  )
  t.ok(repair.left > 0 && repair.remainingSeconds >= repair.left, 'the rest takes its time')
  const records = ['a0', 'a1', 'a2', 'a3', 'ana', 'forgotten', 'last']
  t.same(await chartOf('ana', ana), records, 'old and new dealings open meanwhile')
  await killCustodian(1)
  await startCustodian(1)
  await heldBy([1, 2, 4, 5, 6], 4)
})

t.test('with another node down, old and new records open under a new consent', async (t) => {
  await town.retire(4)
  await put(1, 'ana', ['a4'])
  await put(1, 'cy', ['c1'])
  const terms = ['--account', rao, '--type', 'Observation', '--purpose', 'TREAT', '--days', '30']
  await stele('consent', 'grant', ...asPerson('cy'), ...terms)
  t.same(await chartOf('rao', cy), ['c1'], 'the recovered tag key is the one in the wallet')
  t.same(await chartOf('ana', ana), ['a0', 'a1', 'a2', 'a3', 'a4', 'ana', 'forgotten', 'last'])
  t.same(await chartOf('bo', bo), ['b1', 'bo'])
  await town.boot(town.post(4))
  await heldBy([1, 2, 4, 5, 6], 4)
})

t.test(
  'a successor recovers, extends, repairs and erases the charts of a member that left',
  async (t) => {
    const vote = (member) =>
      attempt(
        'custody',
        'vote-successor',
        ...governing(member),
        '--departed',
        '2',
        '--successor',
        '1',
      )
    t.equal((await vote(1)).json.error.code, 'USAGE_MEMBERSHIP')
    await stopCustodian(2)
    writeFileSync(
      town.post(3).custodian,
      readFileSync(town.post(3).custodian, 'utf8').replace(/^rpc:.*/m, `rpc: ${town.post(3).rpc}`),
    )
    await town.decide([1, 3, 4, 5], 'remove', '--member', '2', '--now')
    t.same(await town.settled(), [1, 4, 5, 6])
    await town.kill(2)
    t.match(
      (await cli.run('custody', 'status', ...as(1))).stdout,
      /member 2 has left and needs a successor/,
    )
    // Without the successor's own vote, no key is named, and only a recovery brings the charts.
    const votes = [await vote(3), await vote(4), await vote(5)]
    t.same(
      votes.map(({ json }) => json.decided),
      [false, false, true],
    )

    const state = createProvenState(hospital.client, {})
    // The deciding vote went to another node, and a proof needs its block to be final at this one.
    const keeper = () => proveKeeper(state, fromHex(bo))
    t.equal(await eventually(keeper, (member) => member !== 2), 1)
    await t.rejects(proveKeeper(state, new Uint8Array(32)), { code: 'CUSTODIAN_ERASURE_UNPROVEN' })
    const settledGap = async () => {
      await hospital.door.index('flush')
      await eventually(
        () => hospital.door.index('status'),
        ({ busy, waiting }) => !busy && waiting === 0,
      )
      return (await hospital.client.callSigned('index_state', {})).details.gap
    }
    t.equal(await settledGap(), 'backlog', 'a search by identifier is told that it may miss bo')

    await stopCustodian(1)
    t.match(await stele('custody', 'recover', ...governing(1)), {
      state: /^complete$/,
      charts: 4,
      packs: 3,
    })
    const progress = new IndexProgress(configOf(1).dataDir, new Uint8Array(32))
    t.match(progress.noted('scan'), { kind: 'needed' }, 'the index gets the recovered patients')
    progress.close()
    await startCustodian(1)
    await eventually(
      () => hospital.client.call('cluster_membership', {}),
      ({ successions }) => successions.length === 0,
    )
    await heldBy([1, 4, 5, 6], 3)
    const [{ record }] = await put(1, 'bo', ['b1', 'b2'])
    t.same(await chartOf('bo', bo), ['b1', 'b2', 'bo'])
    t.not(await settledGap(), 'backlog')
    await stele('record', 'erase', ...as(1), '--subject', bo, '--record', record, '--yes')
    t.same(await chartOf('bo', bo), ['b1', 'bo'])
  },
)

t.test('a change that a crash left without a backup is found, and old copies go', async (t) => {
  const { client } = hospital
  const subject = fromHex(cy)
  const keys = await keysOf(1)
  await stopCustodian(1)
  await keys.start()
  const backups = new Backups(
    { member: 1, quietMs: 0 },
    { client, keys, logger: silentLogger, signal: new AbortController().signal },
  )
  const copies = async () => listCopies((await getChartLog(client, subject)).chart).length
  const learn = (name) => {
    const verdicts = [{ name, confidentiality: 'R', sensitivities: [] }]
    return keys.patients.rememberLabels(subject, { verdicts, resources: [] })
  }
  const before = await copies()
  await learn('first')
  await backups.pass()
  t.equal(await copies(), before + 1)
  for (let count = before + 1; count <= OLD_COPIES_MAX; count++) {
    await learn(`change ${count}`)
    await backups.backUp(subject)
  }
  const { chart } = await getChartLog(client, subject)
  const live = listCopies(chart).filter(({ state }) => state === 'live')
  t.same([live.length, chart.waiting.size], [1, OLD_COPIES_MAX], 'the replaced copies wait')
})
