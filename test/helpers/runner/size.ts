// Sizes a long repetition. `npm run test:full` sets STELE_TEST_TIER=full and runs the files that
// import this module at full size. The usual size must still run every case.

export function bySize<T>(values: { readonly usual: T; readonly full: T }): T {
  return process.env['STELE_TEST_TIER'] === 'full' ? values.full : values.usual
}
