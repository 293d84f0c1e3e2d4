/** `stele record summary`: the reconciled summary of files, without a node. */
import type { Command } from 'commander'
import { loadUnits, summarize } from '../../../client/summary/index.ts'
import { read } from '../../../clinical/facts.ts'
import { joined } from '../../../clinical/json.ts'
import { Links, type Entry } from '../../../clinical/links.ts'
import { DIFFERS } from '../../../clinical/patient.ts'
import { dateWords, foldedWords } from '../../../clinical/values.ts'
import type { PlannedPatient } from '../../../interop/fhir/import/patients.ts'
import { documentText, isDocument } from '../../support/text/note-text.ts'
import { plain, print, printJson, table } from '../../support/output.ts'
import { summaryPage } from '../../support/text/summary-page.ts'
import { usage } from '../../support/usage.ts'
import { readEntries } from './summary-input.ts'

const LISTED_MAX = 20
const DOCUMENTS_MAX = 3
const HELP = `
Examples:
  stele record summary city.json lakeside.xml lab-results.hl7
  stele record summary bulk-export/ --patient "Ana Silva" --json

Nothing is stored or sent. Restricted entries are shown too. It gives no clinical advice.`

export function registerSummary(record: Command): void {
  record
    .command('summary')
    .description("show a patient's allergies, medicines, problems and results; needs no node")
    .argument('<file...>', 'FHIR R4, HL7 v2 or C-CDA files, folders, or - for standard input')
    .option('--patient <who>', 'a name, id or record number, if the files hold several patients')
    .option('--json', 'print the summary as JSON, with the source records of each line')
    .addHelpText('after', HELP)
    .action(async (paths: string[], { patient, json }: { patient?: string; json?: boolean }) => {
      const entries = await readEntries(paths, (all) => choose(all, patient))
      const summary = summarize(entries, { nowMs: Date.now(), convert: await loadUnits() })
      const documents = latestDocuments(entries)
      if (json === true) return printJson({ ...summary, documents })
      print(summaryPage(summary))
      const lines = documents.map(({ text }) => plain(text))
      if (lines[0]) print(['\nLatest documents', ...lines].join('\n  '))
    })
}

function latestDocuments(entries: readonly Entry[]): { text: string }[] {
  const links = new Links(entries)
  return entries
    .filter(isDocument)
    .map((each) => read(each, links, { nowMs: Date.now() }))
    .sort((a, b) => b.ms - a.ms || 0)
    .slice(0, DOCUMENTS_MAX)
    .map((each) => {
      const { title, date, flags, source, record } = each
      const heading = joined([title, dateWords(date), ...flags.map(({ words }) => words)], ', ')
      return { text: joined([heading, documentText(each, links)], ': '), source, record }
    })
}

/** Hospitals share no record number, so a name and a birth date must do. */
function areOne(a: PlannedPatient, b: PlannedPatient): boolean {
  const birthDate = a.birthDates.find((day) => day.length === 10 && b.birthDates.includes(day))
  const [x, y] = [a, b].map(({ names }) => ({ birthDate, name: names.map((text) => ({ text })) }))
  return a === b || Boolean(birthDate && a.names[0] && b.names[0] && !DIFFERS.name(x, y))
}

/** An id or a number means exactly its patient, and never a namesake. */
function choose(all: readonly PlannedPatient[], who = ''): PlannedPatient[] {
  const fitting = all.filter(
    ({ reference, sourceIds, identifiers, names }) =>
      [reference, ...sourceIds, ...identifiers.map(({ value }) => value)].includes(who) ||
      foldedWords(who).every((word) => foldedWords(names.join()).includes(word)),
  )
  if (fitting[0] ? fitting.every((a) => fitting.every((b) => areOne(a, b))) : !who) return fitting
  const listed = (fitting[0] ? fitting : all).slice(0, LISTED_MAX)
  const rows = listed.map((one) => [one.reference, one.names[0] ?? '', one.birthDates[0] ?? ''])
  throw usage(`${fitting.length} patients fit; choose one with --patient\n${table(rows)}`)
}
