// Preloaded as `without.ts?NAME` into Stele's processes: takes that fix out of its file as it loads.
import { registerHooks } from 'node:module'
import { FIXES, withoutFix } from './fixes.ts'

const fix = FIXES[new URL(import.meta.url).search.slice(1)]
const target = new URL(`../../${fix.file}`, import.meta.url).href

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    return url === target ? { ...loaded, source: withoutFix(fix, String(loaded.source)) } : loaded
  },
})
