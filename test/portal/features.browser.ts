// The optional features through the portal, in Chromium on one network with all of them on.
import t from 'tap'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import { FEATURES } from '../../primitives/calls/features.ts'
import { startBrowser } from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { bySize } from '../helpers/runner/size.ts'
import { linkSteps } from './chart/links-steps.ts'
import { spanishSteps } from './chart/spanish-steps.ts'
import { coinSteps } from './features/coin-steps.ts'
import { writingSteps } from './chart/writing-steps.ts'
import { drugSteps } from './features/drugs-steps.ts'
import { lookupSteps, pharmacySteps } from './features/pharmacy-steps.ts'
import { correctionRules } from './features/claims-corrections.ts'
import { claimRules } from './features/claims-rules.ts'
import { claimSteps } from './features/claims-steps.ts'
import { visitRules } from './features/claims-visits.ts'
import { proofsSteps } from './features/proofs-steps.ts'
import { ADD_ONS } from '../../main/add-ons.ts'

t.setTimeout(0)
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const withSynthea = bySize({ usual: false, full: true })

const network = await startSampleNetwork(t)
await switchOnFeatures(network.network.directory, FEATURES, ADD_ONS)
const openDevice = await startBrowser(t)

await t.test('the portal in Spanish', long(), (t) => spanishSteps(t, network, openDevice))
await t.test('a proof about a record', long(), (t) => proofsSteps(t, network, openDevice))
await t.test('coins', long(), (t) => coinSteps(t, network, openDevice))
await t.test('drug tracing', long(), (t) => drugSteps(t, network, openDevice))
await t.test("a pharmacy's scans", long(), (t) => pharmacySteps(t, network, openDevice))
await t.test("a pharmacy's search for patients", long(), (t) => lookupSteps(t, network))
await t.test('an insurance claim', long(), (t) => claimSteps(t, network, openDevice))

// These two have different patients, and only the first uses the gateway that it kills. Side by side, they
// share blocks and waits.
t.jobs = 2
t.test('the rules on claims', long(), async (t) => {
  await t.test('refused and denied claims', long(), (t) => claimRules(t, network))
  await t.test('claims that cite no visit', long(), (t) => visitRules(t, network, { withSynthea }))
  await t.test('corrected claims', long(), (t) => correctionRules(t, network))
})
t.test("Ana's documents", long(), async (t) => {
  await t.test('a summary for any doctor', long(), (t) => linkSteps(t, network, openDevice))
  await t.test('notes, uploads and reports', long(), (t) => writingSteps(t, network, openDevice))
})
