// Preloaded as `without.ts?fix=NAME&planted=PATH` into Stele's processes: takes that fix out of its
// file as it loads, and then creates PATH.
import { writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { FIXES, withoutFix } from './fixes.ts'

const { searchParams } = new URL(import.meta.url)
const fix = FIXES[searchParams.get('fix')]
const target = new URL(`../../${fix.file}`, import.meta.url).href

// The bundle would not load the file.
process.env['STELE_FROM_SOURCES'] = '1'

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    if (url !== target) return loaded
    const source = withoutFix(fix, String(loaded.source))
    writeFileSync(searchParams.get('planted'), '')
    return { ...loaded, source }
  },
})
