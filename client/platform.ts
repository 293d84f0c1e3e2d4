import type { Random } from '../primitives/ports.ts'

/** Randomness of the platform (Web Crypto), the same in browsers and Node. */
export const webRandom: Random = {
  bytes: (length) => {
    const out = new Uint8Array(length)
    // getRandomValues refuses more than 65,536 bytes at once.
    for (let at = 0; at < length; at += 65_536) crypto.getRandomValues(out.subarray(at, Math.min(length, at + 65_536)))
    return out
  },
  jitter: (below) => Math.floor(Math.random() * below),
}

/** Wall clock of the platform, ms since the epoch. */
export type NowMs = () => number
export const platformNow: NowMs = () => Date.now()

export { sleep } from '../primitives/async/retry.ts'
