// Counts the ATLAS cohort definitions that `stele study import` accepts and refuses, by reason.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'
import { compareWithSql, LIBRARY } from './phenotypes/compare.ts'
import { countImports } from './phenotypes/count.ts'

const USAGE = `npm run conformance:phenotypes -- [PATH...] [--vocabulary DIR] [--json]

A PATH is a definition in JSON, an NDJSON file of definitions (also gzipped), or a folder of these.
The default is the repository's own example. See docs/researchers/published-definitions.md.

  --vocabulary DIR  Athena's files. Without them, a concept set has only the concepts that it names.
  --json            one JSON document, with the outcome of each definition

Exit code: 0 counted, 1 a cohort differs from its SQL query, 2 wrong arguments.`

const EXAMPLE = join(import.meta.dirname, '../../examples/study/atlas')
const OPTIONS = {
  vocabulary: { type: 'string' },
  json: { type: 'boolean' },
  help: { type: 'boolean' },
} as const

function definitionsAt(path) {
  if (statSync(path).isDirectory())
    return readdirSync(path)
      .filter((name) => /\.(?:nd)?json(?:\.gz)?$/.test(name))
      .flatMap((name) => definitionsAt(join(path, name)))
  const text = String(path.endsWith('.gz') ? gunzipSync(readFileSync(path)) : readFileSync(path))
  if (!/\.ndjson(?:\.gz)?$/.test(path)) return [{ id: path, text }]
  const lines = text.split('\n').map((line, at) => ({ id: `${path}:${at + 1}`, text: line }))
  return lines.filter((each) => each.text.trim() !== '')
}

function printCounts({ vocabulary, all, withRules, needFiles, reasons }) {
  const line = ({ imported, refused }) => `${imported} imported, ${refused} refused`
  console.log(`all definitions: ${line(all)}\nwith rules:      ${line(withRules)}`)
  console.log(
    `vocabulary:      ${vocabulary ?? 'none, so sets have only the concepts that they name'}`,
  )
  if (needFiles > 0)
    console.log(
      `${needFiles} of the imported need Athena's files, and may then have too many codes.`,
    )
  for (const [reason, count] of reasons) console.log(`${String(count).padStart(5)}  ${reason}`)
}

function printComparison(results) {
  for (const { id, patients, cohort, differences } of results) {
    const verdict = differences.join('; ') || 'equal to SQL, and each rule excludes someone'
    console.log(`definition ${id}, with ${cohort} of ${patients} made-up patients: ${verdict}`)
  }
}

async function main(args) {
  let input
  try {
    const { positionals, values } = parseArgs({ args, allowPositionals: true, options: OPTIONS })
    const paths = positionals.length > 0 ? positionals : [EXAMPLE]
    input = { ...values, definitions: paths.flatMap(definitionsAt) }
  } catch (error) {
    console.error(`conformance:phenotypes: ${error.message}\nTry --help.`)
    return 2
  }
  if (input.help) {
    console.log(USAGE)
    return 0
  }
  const counts = await countImports(input.definitions, input.vocabulary)
  const sql = LIBRARY === undefined ? [] : await compareWithSql()
  if (input.json) console.log(JSON.stringify({ ...counts, sql }))
  else {
    printCounts(counts)
    printComparison(sql)
  }
  if (LIBRARY === undefined) console.error(`The comparison with SQL is skipped; ${CORPUS_ABSENT}.`)
  return sql.some(({ differences }) => differences.length > 0) ? 1 : 0
}

process.exitCode = await main(process.argv.slice(2))
