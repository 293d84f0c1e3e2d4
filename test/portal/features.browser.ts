// The optional features through the portal, in Chromium on one network with all of them on.
import t from 'tap'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import { FEATURES } from '../../primitives/calls/features.ts'
import { startBrowser } from '../helpers/browser.ts'
import { startSampleNetwork } from '../helpers/sample-network.ts'
import { bySize } from '../helpers/size.ts'
import { linkSteps } from './chart/links-steps.ts'
import { spanishSteps } from './chart/spanish-steps.ts'
import { coinSteps } from './features/coin-steps.ts'
import { writingRules } from './chart/writing-rules.ts'
import { writingSteps } from './chart/writing-steps.ts'
import { drugSteps } from './features/drugs-steps.ts'
import { claimRules } from './features/claims-rules.ts'
import { claimSteps } from './features/claims-steps.ts'
import { visitRules } from './features/claims-visits.ts'
import { proofsSteps } from './features/proofs-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const withSynthea = bySize({ usual: false, full: true })

const network = await startSampleNetwork(t)
await switchOnFeatures(network.network.directory, FEATURES)
const openDevice = await startBrowser(t)

await t.test('the portal in Spanish', LONG, (t) => spanishSteps(t, network, openDevice))
await t.test('a proof about a record', LONG, (t) => proofsSteps(t, network, openDevice))
await t.test('coins', LONG, (t) => coinSteps(t, network, openDevice))
await t.test('drug tracing', LONG, (t) => drugSteps(t, network, openDevice))
await t.test('an insurance claim', LONG, (t) => claimSteps(t, network, openDevice))
await t.test('refused and denied claims', LONG, (t) => claimRules(t, network))
await t.test('claims that cite no visit', LONG, (t) => visitRules(t, network, { withSynthea }))
await t.test('a summary for any doctor', LONG, (t) => linkSteps(t, network, openDevice))
await t.test('notes, uploads and reports', LONG, (t) => writingSteps(t, network, openDevice))
await t.test('the rules on documents and reports', LONG, (t) => writingRules(t, network))
