/**
 * Shifts the clock of this process and of the `stele` processes that it starts, which preload this
 * module. A fixture then sees the same date whenever it is generated or opened. It is JavaScript,
 * so that a process need not load Node's type stripper for it.
 */
let offsetMs = Number(process.env['COMPAT_CLOCK_OFFSET_MS'] ?? 0)
if (!Number.isSafeInteger(offsetMs)) throw new Error('COMPAT_CLOCK_OFFSET_MS must be an integer')

const realNow = Date.now
Date.now = () => realNow() + offsetMs
// `new Date()` does not call `Date.now`.
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) =>
    Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget),
})

/** The clock runs on from `nowMs`. Processes that already run keep their own. */
export function setClock(nowMs) {
  offsetMs = nowMs - realNow()
  process.env['COMPAT_CLOCK_OFFSET_MS'] = String(offsetMs)
  const preload = `--import=${import.meta.url}`
  const flags = process.env['STELE_NODE_FLAGS'] ?? ''
  if (!flags.includes(preload)) process.env['STELE_NODE_FLAGS'] = `${flags} ${preload}`
}
