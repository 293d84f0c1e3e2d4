// The simulated hospital without a network: its charts are true, and untrue without any one rule.
import t from 'tap'
import { bySize } from '../helpers/runner/size.ts'
import { FIXES, plantSwitches } from './fixes.ts'
import { EPISODE_NAMES, shortStories, simulate } from './model/hospital.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
/** A fault may need one habit, and one order of arrival. */
const TRIES_MAX = 200

plantSwitches(Object.keys(FIXES))
const { needsNetwork, playInProcess } = await import('./in-process.ts')
t.setTimeout(0)

t.test('every chart equals the truth', { timeout: 0 }, async (t) => {
  const stories = [
    ...EPISODE_NAMES.map((name, i) => shortStories(SEED + i, name).next().value),
    ...simulate(SEED, bySize({ usual: 500, full: 20_000 })),
  ]
  for (const story of stories.filter((each) => !needsNetwork(each)))
    t.same(await playInProcess(story), [], `story ${story.number}: ${story.events[0]}`)
})

for (const [name, { bug, episode }] of Object.entries(FIXES)) {
  t.test(`a chart is untrue if ${bug}`, async (t) => {
    for (const story of shortStories(SEED, episode).take(TRIES_MAX)) {
      globalThis.takenOut = name
      const faults = await playInProcess(story).finally(() => delete globalThis.takenOut)
      if (faults.length > 0)
        return void t.same(await playInProcess(story), [], `only without ${name}: ${faults[0]}`)
    }
    t.fail(`no story of "${episode}" needs ${name}`)
  })
}
