// Sizes a test for the tier it runs in. `npm run test:long` sets STELE_TEST_TIER=long and runs
// every test file that imports this module a second time, at full size.

export const TIER = process.env['STELE_TEST_TIER'] ?? 'short'
if (TIER !== 'short' && TIER !== 'long') {
  throw new Error(`STELE_TEST_TIER must be "short" or "long", not "${TIER}"`)
}

/** The value for the current tier. */
export function byTier<T>(values: { readonly short: T; readonly long: T }): T {
  return TIER === 'long' ? values.long : values.short
}
