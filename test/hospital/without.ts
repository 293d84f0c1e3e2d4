// Preloaded as `without.ts?fix=NAME&planted=PATH` into Stele's processes: takes that fix out of its
// file as it loads, and then creates PATH.
import { writeFileSync } from 'node:fs'
import { plantSwitches } from './fixes.ts'

const { searchParams } = new URL(import.meta.url)

// The bundle would not load the file.
process.env['STELE_FROM_SOURCES'] = '1'

globalThis.takenOut = searchParams.get('fix')
plantSwitches([globalThis.takenOut], () => writeFileSync(searchParams.get('planted'), ''))
