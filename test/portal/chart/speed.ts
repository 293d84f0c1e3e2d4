// Times a clinician's chart in Chromium on a new local network: `node test/portal/chart/speed.ts 600 20000`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { labellerOf } from '../../../cli/support/options/import-options.ts'
import { grantConsentEverywhere } from '../../../client/index.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { DESKTOP, goTo, signInAs, startBrowser } from '../../helpers/clients/browser.ts'
import { startOwnNetwork } from '../../helpers/networks/sample-network.ts'

const RUNS = 3

/** One in ten is a prescription, and the others are results of 40 tests. */
function resourceAt(n) {
  const id = `r${n}`
  const date = new Date(Date.UTC(2015, 0, 1, 4 * n)).toISOString()
  if (n % 10 === 0) {
    const order = { status: 'active', intent: 'order', authoredOn: date }
    const medicationCodeableConcept = { text: `Medicine ${'ABCDEFG'[n % 7]}` }
    return { resourceType: 'MedicationRequest', id, ...order, medicationCodeableConcept }
  }
  return {
    resourceType: 'Observation',
    id,
    status: 'final',
    code: { coding: [{ system: 'urn:test:lab', code: `T${n % 40}`, display: `Test ${n % 40}` }] },
    effectiveDateTime: date,
    valueQuantity: { value: 3 + (n % 23) / 10, unit: 'mmol/L' },
    referenceRange: [{ low: { value: 3.1 }, high: { value: 5.1 } }],
  }
}

/** Runs in the page: the milliseconds from the click to the first lists, and to the whole summary. */
async function timeOpening(button) {
  const start = performance.now()
  button.click()
  async function until(selector) {
    while (!document.querySelector(selector)) {
      const alert = document.querySelector('[role=alert] .note')
      if (alert) throw new Error(alert.textContent)
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
    return Math.round(performance.now() - start)
  }
  return { firstMs: await until('.summary'), wholeMs: await until('.line-pair') }
}

const folder = mkdtempSync(join(tmpdir(), 'stele-speed-'))
const teardowns = [() => rmSync(folder, { recursive: true })]
const t = { teardown: (each) => teardowns.unshift(each), passing: () => true }
try {
  const { gateway, institution, person } = await startOwnNetwork(t)
  const [ben, rao] = await Promise.all(['ben', 'rao'].map(person))
  const choices = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 2 }
  await grantConsentEverywhere(ben.client, ben.wallet, choices, { holder: { name: 'Ben Okafor' } })
  const openDevice = await startBrowser(t)
  let stored = 0
  for (const records of process.argv.slice(2).map(Number)) {
    const entry = Array.from({ length: records - stored }, () => ({
      resource: resourceAt(stored++),
    }))
    const file = join(folder, 'bundle.json')
    writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
    const source = { system: 'urn:stele:importer', value: 'speed' }
    await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
      importFhir(institution(1), plan, { subject: ben.id, source }),
    )
    for (let run = 0; run < RUNS; run++) {
      const page = await openDevice(gateway(2).portal, DESKTOP)
      await signInAs(page, 'Dr Rao')
      await goTo(page, '/patients')
      await page.getByRole('button', { name: 'Ben Okafor' }).click()
      const open = page.getByRole('button', { name: 'Open', exact: true })
      console.log({ records, ...(await open.evaluate(timeOpening)) })
      await page.context().close()
    }
  }
} finally {
  for (const teardown of teardowns) await teardown()
}
