// Sizes a test for the tier it runs in. `npm run test:long` sets STELE_TEST_TIER=long and runs
// every test file that imports this module a second time, at full size.

export const TIER = process.env['STELE_TEST_TIER'] ?? 'short'
if (!['short', 'long', 'browser', 'interop', 's3'].includes(TIER)) {
  throw new Error(`STELE_TEST_TIER must be short, long, browser, interop or s3, not "${TIER}"`)
}

/** The value for the current tier. The other tiers use the short one. */
export function byTier<T>(values: { readonly short: T; readonly long: T }): T {
  return TIER === 'long' ? values.long : values.short
}
