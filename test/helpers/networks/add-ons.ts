// The add-ons' parts, for tests that put a service together in their own process.
import { loadCustodianAddOns, loadGatewayAddOns } from '../../../cli/support/add-on.ts'
import { ADD_ONS } from '../../../main/add-ons.ts'

export const gatewayAddOns = () => loadGatewayAddOns(ADD_ONS)
export const custodianAddOns = () => loadCustodianAddOns(ADD_ONS)

export const SAMPLE_SETTINGS = ADD_ONS.flatMap(({ sampleFeature }) => sampleFeature?.settings ?? [])
