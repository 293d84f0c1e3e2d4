/** Writes a release's `tables.json`. Usage: generate-tables.ts CHECKOUT RELEASE, with STELE_CORPUS set. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { corpusPath } from '../helpers/corpus.ts'
import { folderOf, releasedCheckout, type Release } from './release.ts'
import { ALGORITHMS, FIRST_MAPPING, tablesBy } from './tables.ts'

const release = process.argv[3] as Release
const checkout = releasedCheckout(release)
const scratch = mkdtempSync(join(tmpdir(), 'stele-tables-'))
const released = tablesBy(checkout, scratch)
const byAlgorithm = (make: (algorithm: string) => string) =>
  Object.fromEntries(ALGORITHMS.map((algorithm) => [algorithm, make(algorithm)]))
const mapping = readFileSync(released.deidentify(FIRST_MAPPING).proposedMapping!, 'utf8')
const { method, hash } = released.deidentify(mapping)
const tables = {
  patients: byAlgorithm(released.patients),
  adult: byAlgorithm((algorithm) => released.adult(corpusPath('adult/arx_adult.csv')!, algorithm)),
  deidentified: { mapping, method, hash },
}
const file = join(folderOf(release), 'tables.json')
writeFileSync(file, `${JSON.stringify(tables, null, 2)}\n`)
rmSync(scratch, { recursive: true })
