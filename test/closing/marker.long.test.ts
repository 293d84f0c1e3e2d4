// What a patient closes stays closed, by every way in and out (test/closing/README.md).
import assert from 'node:assert/strict'
import t from 'tap'
import { KEEPER_KINDS } from '../../privacy/keeper-kinds.ts'
import { bySize } from '../helpers/runner/size.ts'
import { planCases } from './cases.ts'
import { compareRuns } from './history-runs.ts'
import { planHistories } from './histories.ts'
import { playRound } from './round.ts'
import { startScene } from './scene.ts'
import { openStores, searchSettled } from './stores.ts'
import { playLevelCases } from './levels.ts'
import { testClosedLinks } from './links.ts'
import { testClosedMail } from './mail.ts'

const USUAL_CASES = 30
const CASES_PER_ROUND = 100
const LONG = { timeout: 3_600_000 }

function numbersIn(variable: string): number[] | undefined {
  const text = process.env[variable]
  if (text !== undefined) assert.match(text, /^\d+(?:,\d+)*$/, `${variable} takes whole numbers`)
  return text?.split(',').map(Number)
}

const [seed] = numbersIn('STELE_TEST_SEED') ?? [1]
const isChosen = Object.keys(process.env).some((name) => /^STELE_(?:MARKER|HISTORY)_/.test(name))

/** Once a variable chooses cases, no others run. */
function chosen(prefix, plan, usual) {
  const only = numbersIn(`${prefix}_ONLY`)
  if (only) return plan(seed, Math.max(...only) + 1).filter(({ index }) => only.includes(index))
  const [count] = numbersIn(`${prefix}_CASES`) ?? [isChosen ? 0 : bySize({ usual, full: 500 })]
  return plan(seed, count)
}

const plans = chosen('STELE_MARKER', planCases, USUAL_CASES)
const histories = chosen('STELE_HISTORY', planHistories, 8)

t.setTimeout(0)
const started = await startScene(t)

await t.test(`${plans.length} cases of seed ${seed}`, LONG, async (t) => {
  const scene = { ...started, searchStores: await openStores(started.net) }
  for (let first = 0; first < plans.length; first += CASES_PER_ROUND) {
    // They share the first round's recovery.
    const afterRecovery = first === 0 ? await playLevelCases(t, scene) : undefined
    const stories = await playRound(scene, plans.slice(first, first + CASES_PER_ROUND), {
      // A recovery takes longer with every chart.
      withRecovery: first === 0,
      onProgress: (step) => t.comment(`${Math.round(process.uptime())} s: ${step}`),
    })
    await afterRecovery?.(t)
    for (const { plan, faults } of stories) {
      const title = [plan.title, ...faults.slice(0, 1)].join(': ').replaceAll(/\s+/g, ' ')
      if (t.ok(faults.length === 0, title, { diagnostic: false })) continue
      // A carriage return, as in an HL7 acknowledgement, would end tap's output.
      for (const fault of faults) t.comment(fault.replaceAll('\r', ' '))
      t.comment(`repeat with STELE_TEST_SEED=${seed} STELE_MARKER_ONLY=${plan.index}`)
    }
  }
  if (plans.length >= USUAL_CASES)
    t.same(scene.answeredKinds, new Set(Object.keys(KEEPER_KINDS)), 'the keeper answered')
  const { unopened } = await searchSettled(scene.searchStores, [])
  t.same(unopened, [], 'stores.ts knows every file of the custodians and gateways')
})

await testClosedLinks(t, started)
await testClosedMail(t, started)

await t.test(`${histories.length} histories of seed ${seed}`, LONG, async (t) => {
  let closedMore = 0
  await compareRuns(started, histories, ({ index, title }, { faults, closed, log }) => {
    if (closed.length > 0) closedMore += 1
    if (t.same(faults, [], title)) return
    for (const line of log) t.comment(line)
    t.comment(`repeat with STELE_TEST_SEED=${seed} STELE_HISTORY_ONLY=${index}`)
  })
  t.ok(closedMore >= Math.floor(histories.length / 8), `${closedMore} closings hid a fact`)
})
