// The search and emergency demos pass their own checks. At the usual size their steps run on one
// network. The full size runs each whole program, which must also leave no process or folder behind.
import t from 'tap'
import { Stage } from '../../cli/demo/stage.ts'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { listEmergencyReviews, reviewEmergency } from '../../client/emergency/index.ts'
import { setScene as setEmergencyScene } from '../../examples/emergency/scene.ts'
import { STEPS as EMERGENCY_STEPS } from '../../examples/emergency/steps.ts'
import { startNodesWithLiar } from '../../examples/search/liar.ts'
import { HOSPITALS, setScene as setSearchScene } from '../../examples/search/scene.ts'
import { STEPS as SEARCH_STEPS } from '../../examples/search/steps.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { bySize } from '../helpers/runner/size.ts'
import { useSlowHeartbeat } from '../helpers/networks/up.ts'
import { runDemoProgram } from './demo-program.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }

/** No step kills a custodian, so they share one process. */
class LeanStage extends Stage {
  #hosts = new ServiceHosts()

  async restartCustodian(member) {
    const { folder } = this.nodes[member - 1]
    this.custodians[member - 1] = await startCustodian(folder, undefined, this.#hosts.start)
  }

  async stop() {
    await this.#hosts.end()
    await super.stop()
  }
}

async function play(t, scene, steps) {
  const said = []
  for (const [title, step] of steps)
    await t.test(title, LONG, (t) => t.resolves(step(scene, (line) => said.push(line))))
  await scene.close()
  return said.join('\n')
}

/** The search comes first, because the emergency demo votes the default policy out. */
async function runSteps(t) {
  useSlowHeartbeat(t)
  const stage = new LeanStage()
  t.teardown(async () => {
    await stage.stop()
    stage.removeFolder()
  })
  await startNodesWithLiar(stage)
  await Promise.all(HOSPITALS.map((member) => stage.restartCustodian(member)))
  const search = await play(t, await setSearchScene(stage), SEARCH_STEPS)

  // The search leaves the second custodian stopped, and an emergency without a review.
  stage.custodians.pop()
  const scene = await setEmergencyScene(stage)
  const { client } = scene.weber
  for (const { id } of (await listEmergencyReviews(client)).emergencies)
    await reviewEmergency(client, { emergency: id, outcome: 'justified' })
  const emergency = await play(t, scene, EMERGENCY_STEPS)
  t.same([SEARCH_STEPS.length, EMERGENCY_STEPS.length], [5, 8])
  return { search, emergency }
}

const runPrograms = (t) => ({
  search: runDemoProgram(t, 'search', 7),
  emergency: runDemoProgram(t, 'emergency', 10),
})

const run = bySize({ usual: runSteps, full: runPrograms })
const { search, emergency } = await run(t)
t.match(search, /names node 1 \(city-hospital\): SEARCH_HIT_OMITTED/)
t.match(emergency, /Ana's new wallet reads .*depression/)
