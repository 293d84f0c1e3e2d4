/**
 * Shifts `Date.now()` by `COMPAT_CLOCK_OFFSET_MS`. The fixture generator preloads this module into
 * every process, so that no machine's clock is ever behind the fixture's newest block.
 */
const offsetMs = Number(process.env['COMPAT_CLOCK_OFFSET_MS'])
if (!Number.isSafeInteger(offsetMs)) throw new Error('COMPAT_CLOCK_OFFSET_MS must be an integer')

const realNow = Date.now
Date.now = () => realNow() + offsetMs
