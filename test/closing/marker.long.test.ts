// What a patient closes stays closed, by every way in and out (docs/contributors/testing.md#marker-test).
import assert from 'node:assert/strict'
import t from 'tap'
import { eventually } from '../helpers/dev.ts'
import { bySize } from '../helpers/size.ts'
import { planCases } from './cases.ts'
import { playRound } from './round.ts'
import { startScene } from './scene.ts'
import { openStores } from './stores.ts'
import { playLevelCases } from './levels.ts'

const CASES_PER_ROUND = 100

function numbersIn(variable: string): number[] | undefined {
  const text = process.env[variable]
  if (text !== undefined) assert.match(text, /^\d+(?:,\d+)*$/, `${variable} takes whole numbers`)
  return text?.split(',').map(Number)
}

const [seed] = numbersIn('STELE_TEST_SEED') ?? [1]
const [count] = numbersIn('STELE_MARKER_CASES') ?? [bySize({ usual: 30, full: 500 })]
const only = numbersIn('STELE_MARKER_ONLY')
const plans = only
  ? planCases(seed, Math.max(...only) + 1).filter(({ index }) => only.includes(index))
  : planCases(seed, count)

t.setTimeout(0)

await t.test(`${plans.length} cases of seed ${seed}`, { timeout: 3_600_000 }, async (t) => {
  const started = await startScene(t)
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
      if (t.ok(faults.length === 0, plan.title, { diagnostic: false })) continue
      // A carriage return, as in an HL7 acknowledgement, would end tap's output.
      for (const fault of faults) t.comment(fault.replaceAll('\r', ' '))
      t.comment(`repeat with STELE_TEST_SEED=${seed} STELE_MARKER_ONLY=${plan.index}`)
    }
  }
  const { unopened } = await eventually(() => scene.searchStores([]), Boolean)
  t.same(unopened, [], 'stores.ts knows every file of the custodians and gateways')
})
