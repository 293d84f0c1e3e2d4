/** The demo's steps for proofs about records. The patient and the verifier run commands. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { openSampleInstitution } from '../../add-ons/studies/cli/volunteers.ts'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { SYSTEM } from '../../interop/fhir/codings.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { concept } from '../shared/fhir.ts'
import type { Step } from '../shared/run-demo.ts'
import type { NetworkScene } from '../shared/sample-scene.ts'

const statement = (limit: number): string[] =>
  `HbA1c under ${limit} % in the last 90 days`.split(' ')

/** Ben's hospital stores an HbA1c of 6.1 % from ten days ago. */
export async function addRecentResult({
  directory,
}: Pick<SampleNetwork, 'directory'>): Promise<void> {
  const file = join(directory, 'hba1c.json')
  const result = {
    resourceType: 'Observation',
    id: 'recent-hba1c',
    status: 'final',
    code: concept(SYSTEM.loinc, '4548-4', 'Hemoglobin A1c'),
    effectiveDateTime: new Date(Date.now() - 10 * DAY_MS).toISOString(),
    valueQuantity: { value: 6.1, unit: '%', system: 'http://unitsofmeasure.org', code: '%' },
  }
  writeFileSync(file, JSON.stringify(result))
  const hospital = await openSampleInstitution(directory, 1)
  try {
    const [ben] = await hospital.custodian.searchPatients('Okafor')
    const options = {
      subject: ben!.account,
      source: { system: 'urn:stele:importer', value: 'lab' },
    }
    await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
      importFhir(hospital, plan, options),
    )
  } finally {
    await hospital.close()
  }
}

export const PROOF_STEPS: readonly Step<NetworkScene>[] = [
  [
    'a patient proves that a result is in a range',
    async ({ network, stele }, say) => {
      await addRecentResult(network)
      say("Ben's hospital stores an HbA1c of 6.1 %, from ten days ago")
      const { run, at } = stele
      writeFileSync(at('challenge.txt'), await run('prove', 'challenge', ...statement(6.5)))
      await run(
        'prove',
        'make',
        '--challenge',
        'challenge.txt',
        '--as',
        'ben',
        '--out',
        'proof.txt',
      )
    },
  ],
  [
    'a verifier checks it with the genesis file alone',
    async ({ network, stele }, say) => {
      const flags = ['--challenge', 'challenge.txt', '--genesis', network.genesis]
      const said = await stele.run('prove', 'verify', 'proof.txt', ...flags)
      assert.match(said, /HbA1c result under 6\.5 %[^]*LOINC 4548-4, [^]*challenge +yours/)
      assert.doesNotMatch(said, /6\.1|Okafor/)
      for (const line of said.trimEnd().split('\n')) say(line)
    },
  ],
  [
    'the patient cannot prove a false range',
    async ({ stele }, say) => {
      await assert.rejects(
        stele.run('prove', 'make', ...statement(6), '--as', 'ben'),
        ({ details }: { details: { said: string } }) =>
          details.said.includes('FACT_STATEMENT_FALSE'),
      )
      say('refused: FACT_STATEMENT_FALSE')
    },
  ],
]
