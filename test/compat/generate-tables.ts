/** Writes `664b2f58/tables.json`. Usage: generate-tables.ts CHECKOUT, with STELE_CORPUS set. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { corpusPath } from '../helpers/corpus.ts'
import { ALGORITHMS, FIRST_MAPPING, tablesBy } from './tables.ts'

const scratch = mkdtempSync(join(tmpdir(), 'stele-tables-'))
const released = tablesBy(process.argv[2]!, scratch)
const byAlgorithm = (make: (algorithm: string) => string) =>
  Object.fromEntries(ALGORITHMS.map((algorithm) => [algorithm, make(algorithm)]))
const mapping = readFileSync(released.deidentify(FIRST_MAPPING).proposedMapping!, 'utf8')
const { method, hash } = released.deidentify(mapping)
const tables = {
  patients: byAlgorithm(released.patients),
  adult: byAlgorithm((algorithm) => released.adult(corpusPath('adult/arx_adult.csv')!, algorithm)),
  deidentified: { mapping, method, hash },
}
const file = new URL('664b2f58/tables.json', import.meta.url)
writeFileSync(file, `${JSON.stringify(tables, null, 2)}\n`)
rmSync(scratch, { recursive: true })
