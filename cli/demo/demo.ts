import { countPlan, GENERATED, planFromDirectory, planFromGenerator } from './import-plan.ts'
import { perform } from './perform.ts'
import type { Progress } from './progress.ts'
import { Stage } from './stage.ts'
import { Story } from './story.ts'

export interface Options { readonly fhir?: string; readonly keep?: boolean; readonly nodes: number; readonly patients?: number }

async function tell(stage: Stage, progress: Progress, { fhir, keep = false, nodes, patients = GENERATED.patients }: Options, waiting: (stage: Stage) => Promise<void>): Promise<void> {
  const plan = fhir === undefined ? planFromGenerator({ seed: GENERATED.seed, patients }) : planFromDirectory(fhir)
  const { patients: people, resources, sensitive } = countPlan(plan)
  progress.say(`${people} ${people === 1 ? 'patient' : 'patients'}, ${resources} FHIR resources (${sensitive} sensitive), ${fhir === undefined ? 'all made up' : `from ${fhir}`}\n`)
  const story = new Story(stage, progress, plan)
  await progress.step(`starting ${nodes} institutions with one node each`, () => stage.startNodes(nodes))
  await progress.step('starting a custodian for each institution', () => stage.startInstitutions(), () => 'it deals shares of the record keys to the nodes')
  await story.enrol()
  await story.importRecords()
  await story.refusedBeforeConsent()
  await story.grant()
  await story.readChart()
  await story.refusedOthers()
  await story.loseLeader()
  await story.revoke()
  await story.audit()
  await story.erase()
  if (keep) await waiting(stage)
  await progress.step('stopping everything', () => stage.stop())
  await story.verifyOffline()
}

/** Runs the demo and returns its exit code. */
export async function runDemo(options: Options): Promise<number> {
  let waiting = false
  return perform(new Stage(), {
    tell: (stage, progress, interrupted) => tell(stage, progress, options, async ({ nodes, folder }) => {
      waiting = true
      progress.say(`\nThe network is still running. Ctrl-C stops everything\n${nodes.map(({ name, rpc }) => `  ${name.padEnd(20)} ${rpc}\n`).join('')}  folder ${folder}`)
      await interrupted
    }),
    awaitsInterruption: () => waiting,
  })
}
