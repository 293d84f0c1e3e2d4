// What a sharing leaves out, in Chromium on two nodes.
import t from 'tap'
import { startBrowser } from '../helpers/browser.ts'
import { startSampleNetwork } from '../helpers/sample-network.ts'
import { safetySteps } from './chart/safety-steps.ts'

t.setTimeout(0)

t.test('a patient is told what is left out', { timeout: 600_000 }, async (t) => {
  await safetySteps(t, await startSampleNetwork(t, { members: 2 }), await startBrowser(t))
})
