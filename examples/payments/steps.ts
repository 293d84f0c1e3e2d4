/** All steps of the payments demo, in order. */
import type { Step } from '../shared/run-demo.ts'
import { CLAIM_STEPS } from './claim-steps.ts'
import { COIN_STEPS } from './coin-steps.ts'
import type { Scene } from './scene.ts'

export const STEPS: readonly Step<Scene>[] = [...COIN_STEPS, ...CLAIM_STEPS]
