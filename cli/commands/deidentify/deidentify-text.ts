import { IDENTIFIER_KINDS } from '../../../interop/deidentify/identifier-kinds.ts'
import type { IdentifierKind } from '../../../interop/deidentify/identifier-kinds.ts'
import type { Mapping } from '../../../interop/deidentify/mapping.ts'
import { methodLine, rareValueLines } from '../../../interop/deidentify/method.ts'
import { pseudonymColumn } from '../../../interop/deidentify/row-owner.ts'
import type { DeidentifyReport, SkipReason } from '../../../interop/deidentify/report.ts'
import { RESTRICTED_ZIP3 } from '../../../interop/deidentify/safe-harbor.ts'
import { table } from '../../support/output.ts'

/** What was removed, for people: one line a kind, what left in coarser form, and what the screen stopped. */
export function formatDeidentifyReport(report: DeidentifyReport, mapping: Mapping): string {
  const { dates, rows } = mapping
  const { generalised: coarse } = report
  const personColumn = pseudonymColumn(mapping, report)
  const oneRowEach = rows === 'Row' ? 'pass --duplicates first' : `set rows: Patient, and from: ${rows} in the columns`
  const kinds = Object.entries(IDENTIFIER_KINDS).map(([kind, text]) => [text, String(report.found[kind as IdentifierKind]), report.screened[kind as IdentifierKind] === 0 ? '' : String(report.screened[kind as IdentifierKind])])
  const columns = report.columns.filter(({ missing }) => missing > 0).map(({ name, missing, screened, unreadable }) => `  ${name}: ${missing} of ${report.rows} cells empty${screened > 0 ? `, ${screened} values stopped by the screen` : ''}${unreadable > 0 ? `, ${unreadable} values of another form` : ''}`)
  return [
    `${report.persons} persons, ${report.resources} resources from ${report.sources} ${report.sources === 1 ? 'source' : 'sources'} → ${report.rows} rows`,
    ...(report.passedOver > 0 ? [`! ${report.passedOver} appearances of persons who were there already were passed over`] : []),
    ...(report.orphans > 0 ? [`! ${report.orphans} rows whose Patient resource is not in the sources`] : []),
    ...(report.withoutPatient > 0 ? [`! ${report.withoutPatient} resources are in no row, because their Patient resource is not in the sources`] : []),
    ...skippedLines(report), ...columnWarnings(report, mapping), ...levelLines(report, mapping),
    ...(personColumn !== undefined ? [`! a person may have several rows: \`stele anonymize --person ${personColumn}\` counts her once; for one row a person ${oneRowEach}`] : []),
    '', table([['REMOVED', 'VALUES', 'STOPPED'], ...kinds]), '',
    `left in coarser form: ${coarse.ages} ages (${coarse.agesPooled} as 90+), ${coarse.years} years (${coarse.yearsPooled} pooled), ${coarse.zip3} ZIP areas (${coarse.zip3Restricted} as 000)${dates === 'shift' ? `, ${coarse.datesShifted} dates moved` : ''}`,
    ...columns,
    ...rareValueLines(report, mapping), methodLine(mapping, report),
  ].join('\n')
}

const SKIPPED: Readonly<Record<SkipReason, string>> = { enteredInError: 'entered-in-error', refuted: 'refuted', superseded: 'superseded', deleted: 'deleted', notDone: 'not done or cancelled' }

function skippedLines({ skipped }: DeidentifyReport): string[] {
  const parts = Object.entries(skipped).filter(([, count]) => count > 0).map(([reason, count]) => `${count} ${SKIPPED[reason as SkipReason]}`)
  return parts.length === 0 ? [] : [`skipped resources: ${parts.join(', ')}`]
}

function columnWarnings({ columns, rows }: DeidentifyReport, mapping: Mapping): string[] {
  const unrestricted = RESTRICTED_ZIP3.filter((zip) => !mapping.restrictedZip3.has(zip))
  return columns.flatMap(({ name, comparators, matched, units }, at) => {
    const { from, where, take } = mapping.columns[at]!
    return [
      ...(comparators > 0 ? [`! ${name}: ${comparators} values have a comparator (<, <=, >= or >) and were left empty${take === 'number' ? '; take: text keeps them with their sign' : ''}`] : []),
      ...(units > 1 ? [`! ${name}: its values have ${units} different units, which are not converted`] : []),
      ...(matched === 0 && rows > 0 ? [`! ${name}: no ${from} ${where === undefined ? 'was found' : 'matches its filter'}`] : []),
      ...(take === 'zip3' && unrestricted.length > 0 ? [`! ${name}: restrictedZip3 lacks areas that a census found too small for Safe Harbor: ${unrestricted.join(', ')}`] : []),
    ]
  })
}

function levelLines({ confidentiality: { highest, ceiling, withheldPersons, withheldResources } }: DeidentifyReport, { rows }: Mapping): string[] {
  const hint = ceiling === null && highest !== 'N' ? '; --confidentiality-max N leaves restricted data out' : ''
  const withheld = rows === 'Row' ? `${withheldResources} rows` : `${withheldPersons} persons and ${withheldResources} resources`
  return [
    `highest confidentiality level exported: ${highest}${hint}`,
    ...(withheldPersons + withheldResources > 0 ? [`! ${withheld} above level ${ceiling} were left out${rows === 'Row' ? '' : '; counts and yes/no columns do not include them'}`] : []),
  ]
}
