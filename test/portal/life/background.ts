// Waits for what a gateway does in the background.
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../helpers/dev.ts'

const PAUSE_MS = 500

/**
 * Asks as `eventually` does, but less often. A gateway's passes are seconds apart, and each question
 * costs the network several proofs or a transaction.
 */
export const afterPass = (ask, satisfies) => eventually(() => sleep(PAUSE_MS).then(ask), satisfies)
