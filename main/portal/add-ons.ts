/** The add-ons of the portal. */
import * as claims from '../../add-ons/claims/portal/routes.ts'
import * as coin from '../../add-ons/coin/portal/routes.ts'
import * as devices from '../../add-ons/devices/portal/routes.ts'
import * as drugs from '../../add-ons/drugs/portal/routes.ts'
import * as genomics from '../../add-ons/genomics/portal/routes.ts'
import * as recordProofs from '../../add-ons/record-proofs/portal/routes.ts'
import * as studies from '../../add-ons/studies/portal/routes.ts'
import * as trials from '../../add-ons/trials/portal/routes.ts'
import type { PortalAddOn } from '../../portal/app/add-on.ts'

export const ADD_ONS: readonly PortalAddOn[] = [
  claims,
  coin,
  devices,
  drugs,
  genomics,
  recordProofs,
  studies,
  trials,
]
