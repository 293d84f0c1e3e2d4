// Members switch a feature on and off by voting for the same change.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readFeatureFile } from '../../cli/commands/feature/feature-file.ts'
import { features, settingsOf, votes } from '../../contracts/features/tables.ts'
import {
  changeId,
  FEATURE_VOTE_MS,
  featureKeys,
  featuresCalls,
} from '../../primitives/calls/features.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { periodRows } from '../../node/chain/trail-periods.ts'
import { PERIOD_MS, periodEnd } from '../../state/db/trail-catalog.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { ballotBy, setFeature, voteBy } from '../helpers/worlds/features.ts'
import { SAMPLE_SETTINGS } from '../helpers/networks/add-ons.ts'

const sample = SAMPLE_SETTINGS.find(({ kind }) => kind === 'claims').value
const paidBy = (payer) => ({ ...sample, payers: [payer] })
const changeTo = (payer, revision = 1) => ({
  revision,
  on: true,
  settings: { kind: 'claims', value: paidBy(payer) },
})

t.test('three of four members must vote for the very same change', async (t) => {
  const world = new ChartWorld()
  for (const member of [1, 1, 2]) t.equal(voteBy(world, member, changeTo(4)).code, 'OK')
  voteBy(world, 3, changeTo(3))
  t.equal(settingsOf(world.reader, 'claims'), undefined)
  voteBy(world, 3, changeTo(4))
  t.same(settingsOf(world.reader, 'claims'), paidBy(4))
  t.equal(settingsOf(world.reader, 'coin'), undefined, 'other features stay off')
  t.equal(voteBy(world, 4, changeTo(4)).code, 'FEATURE_CHANGED', 'an old ballot is of no use')
  setFeature(world, 'claims', paidBy(4), false)
  t.equal(settingsOf(world.reader, 'claims'), undefined)
})

t.test('a vote needs the governance key and the institution, and expires', async (t) => {
  const world = new ChartWorld()
  const change = changeTo(4)
  t.equal(voteBy(world, 1, change, 2).code, 'FEATURE_VOTER_INVALID')
  const signature = ballotBy(world, 2, changeId(change))
  const byStaff = world.call(world.doctor, 'features', 'vote', { change, signature })
  t.equal(byStaff.code, 'FEATURE_VOTER_INVALID')
  voteBy(world, 1, change)
  world.block([], FEATURE_VOTE_MS)
  for (const member of [2, 3]) voteBy(world, member, change)
  t.equal(settingsOf(world.reader, 'claims'), undefined)
})

t.test("the SDK's keys are the tables' keys", async (t) => {
  t.same(featureKeys.features('drugs'), features.keyOf('drugs'))
  t.same(featureKeys.votes('coin', 3), votes.keyOf('coin', 3))
})

t.test('the example files hold the settings of the sample network', async (t) => {
  for (const settings of SAMPLE_SETTINGS) {
    const path = join(import.meta.dirname, '../../examples/features', `${settings.kind}.yaml`)
    t.same(await readFeatureFile(path), { on: true, settings })
  }
})

t.test('a bad file is refused with its cause', async (t) => {
  const path = join(t.testdir(), 'feature.yaml')
  const cases = [
    ['feature: [', /not YAML/],
    ['feature: loans', /"feature" must be one of/],
    ['feature: claims\non: soon', /"on" must be true or false/],
    ['feature: claims\npayers: [four]', /payers/],
  ]
  for (const [text, message] of cases) {
    writeFileSync(path, text)
    await t.rejects(readFeatureFile(path), { code: 'FEATURE_FILE_INVALID', message })
  }
})

t.test(
  'audit entries are deleted only by vote, after six years unless it says otherwise',
  async (t) => {
    const world = new ChartWorld()
    const file = join(t.testdir({ 'vote.yaml': 'feature: trailDeletion' }), 'vote.yaml')
    const change = { ...(await readFeatureFile(file)), revision: 1 }
    const timeMs = 300n * PERIOD_MS
    const rowsAfter = (parentTimeMs) =>
      periodRows({ header: { height: 99n, timeMs }, parentTimeMs }, world.reader)
    const ending = (deleteUpToMs) => [periodEnd(99, { endMs: timeMs, deleteUpToMs }, true)]
    t.same(rowsAfter(timeMs), [])
    for (const member of [1, 2, 3]) {
      t.same(rowsAfter(timeMs - 1n), ending(0n))
      const args = { change, signature: ballotBy(world, member, changeId(change)) }
      t.equal(world.call(world.institution(member), 'features', 'voteOnSwitch', args).code, 'OK')
    }
    t.same(rowsAfter(timeMs - 1n), ending(timeMs - 6n * 366n * 86_400_000n))
    const args = encode(featuresCalls.voteOnSwitch, { change, signature: new Uint8Array(64) })
    t.throws(() => decode(featuresCalls.vote, args), 'the released call takes no new settings')
  },
)
