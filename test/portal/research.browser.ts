// Studies, trials and genomes through the portal, in Chromium on four nodes.
import t from 'tap'
import { startBrowser } from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { genomeSteps } from './research/genome-steps.ts'
import { studySteps } from './research/study-steps.ts'
import { trialSteps } from './research/trials-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }

const network = await startSampleNetwork(t)
const openDevice = await startBrowser(t)

await t.test('a study and a weekly count', LONG, (t) => studySteps(t, network, openDevice))
await t.test('a clinical trial', LONG, (t) => trialSteps(t, network, openDevice))
await t.test("a genome's use limits", LONG, (t) => genomeSteps(t, network, openDevice))
