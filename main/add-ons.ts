/** The add-ons of the command line, the gateway and the custodian, in the order of the help. */
import { claims } from '../add-ons/claims/index.ts'
import { coin } from '../add-ons/coin/index.ts'
import { devices } from '../add-ons/devices/index.ts'
import { drugs } from '../add-ons/drugs/index.ts'
import { genomics } from '../add-ons/genomics/index.ts'
import { recordProofs } from '../add-ons/record-proofs/index.ts'
import { studies } from '../add-ons/studies/index.ts'
import { trials } from '../add-ons/trials/index.ts'
import type { AddOn } from '../cli/support/add-on.ts'

export const ADD_ONS: readonly AddOn[] = [
  claims,
  coin,
  devices,
  drugs,
  genomics,
  recordProofs,
  studies,
  trials,
]
