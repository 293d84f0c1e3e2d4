// Runs consent cases from a file through the importer, the compiler and the contracts.
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { CaseError, parseCase } from './consent/cases.ts'
import { decideCase } from './consent/decide.ts'

const USAGE = `npm run conformance:consent -- FILE.ndjson [--json]

Decides each case on a chain in memory and prints "ID permit", "ID deny" or "ID unsupported".
Where a case has "expected", it compares. Reasons, differences and totals go to standard error.
docs/reference/interfaces/fhir-consent.md describes the cases and the method.

  --json    one JSON document on standard output: totals, and an outcome for each case
  --help    this text

Exit code: 0 no difference, 1 a case differs, 2 wrong arguments or a line that is not a case.

Example:
  npm run --silent conformance:consent -- ../shared/corpus/consent/cases.ndjson`

const OPTIONS = { json: { type: 'boolean' }, help: { type: 'boolean' } } as const

process.exitCode = main(process.argv.slice(2))

function main(args) {
  let input
  try {
    input = readInput(args)
  } catch (error) {
    console.error(`conformance:consent: ${error.message}\nTry --help.`)
    return 2
  }
  if (input !== undefined) return run(input.lines, input.json)
  console.log(USAGE)
  return 0
}

function readInput(args) {
  const { positionals, values } = parseArgs({ args, allowPositionals: true, options: OPTIONS })
  if (values.help) return undefined
  if (positionals.length !== 1) throw new Error('one file is needed')
  const bytes = readFileSync(positionals[0])
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8'
  const text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  if (text.trim() === '') throw new Error(`${positionals[0]} holds no case`)
  return { lines: text.split(/\r\n?|\n/), json: values.json }
}

function run(lines, json) {
  const outcomes = []
  let unreadable = 0
  for (const [at, line] of lines.entries()) {
    if (line.trim() === '') continue
    try {
      const found = parseCase(line)
      const outcome = { id: found.id, ...decideCase(found), expected: found.expected }
      outcomes.push(outcome)
      if (!json) console.log(`${outcome.id} ${outcome.decision}`)
      if (outcome.reason !== undefined) console.error(`${outcome.id}: ${outcome.reason}`)
      if (differs(outcome)) console.error(`${outcome.id}: expected ${outcome.expected}`)
    } catch (error) {
      if (!(error instanceof CaseError)) throw error
      console.error(`line ${at + 1}: ${error.message}`)
      unreadable++
    }
  }
  const totals = {
    cases: outcomes.length,
    compared: outcomes.filter(({ expected }) => expected !== undefined).length,
    different: outcomes.filter(differs).length,
    unsupported: outcomes.filter(({ decision }) => decision === 'unsupported').length,
    unreadable,
  }
  const counts = Object.entries(totals).map(([name, count]) => `${count} ${name}`)
  if (json) console.log(JSON.stringify({ totals, outcomes }, null, 2))
  else console.error(counts.join(', '))
  return unreadable > 0 ? 2 : totals.different > 0 ? 1 : 0
}

function differs({ decision, expected }) {
  return expected !== undefined && decision !== expected
}
