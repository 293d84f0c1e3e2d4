/** The options and the summary that commands share when they read wearable files. */
import { Option, type Command } from 'commander'
import { DATE_ORDERS, DECIMAL_MARKS } from '../../../interop/table/options.ts'
import { DISTANCE_UNITS, WEIGHT_UNITS, type WearableOptions } from '../interop/options.ts'
import type { MeasureTotals, WearableReport } from '../interop/report.ts'
import { MEASURES } from '../../../primitives/terminology/measures.ts'
import { table } from '../../../cli/support/output.ts'

export interface WearableFlags extends Omit<WearableOptions, 'schemas'> {
  readonly schemas?: readonly string[]
}

export function wearableOptions(command: Command): Command {
  const derived = (flags: string, help: string, choices: readonly string[]): Option =>
    new Option(flags, `${help} (default: derived from the file)`).choices(choices)
  return command
    .option(
      '--time-zone <zone>',
      'zone of times that state none, as in Europe/Berlin (default: UTC)',
    )
    .option(
      '--schemas <dir>',
      'Open mHealth: also validate against the JSON schemas in this folder; can be repeated',
      (folder: string, folders: readonly string[] = []) => [...folders, folder],
    )
    .option(
      '--body-schema <id>',
      'Open mHealth: each file is one body without a header, as in omh:heart-rate:2.0',
    )
    .addOption(
      derived('--date-order <order>', 'CSV: order in a date such as 3/4/2025', DATE_ORDERS),
    )
    .addOption(
      derived('--decimal <mark>', 'Fitbit: decimal mark in a number such as 1.234', DECIMAL_MARKS),
    )
    .addOption(derived('--weight-unit <unit>', 'Fitbit: unit of Weight', WEIGHT_UNITS))
    .addOption(derived('--distance-unit <unit>', 'Fitbit: unit of Distance', DISTANCE_UNITS))
}

/** Loads the schemas that the flags name. Throws `WEARABLE_SCHEMAS`. */
export async function wearableOptionsOf({
  schemas,
  ...flags
}: WearableFlags): Promise<WearableOptions> {
  if (schemas === undefined) return flags
  const { loadSchemas } = await import('../interop/omh-schema-folders.ts')
  return { ...flags, schemas: await loadSchemas(schemas) }
}

export function wearableSummary(report: WearableReport): string {
  const { file, format, points, repeated, measures, unmapped, notes } = report
  const twice = repeated > 0 ? `; repeats that count once: ${repeated}` : ''
  const parts = [
    table([[`${file} (${format}): ${points} point${points === 1 ? '' : 's'}${twice}`]]),
  ]
  if (points > 0) {
    const heading = ['MEASURE', 'LOINC', 'SOURCE', 'POINTS', 'VALUES', 'FROM (UTC)', 'TO (UTC)']
    parts.push(table([heading, ...measures.flatMap(measureRows)]))
  }
  if (unmapped.length > 0) {
    const rows = unmapped.map(({ type, count, reason, firstLine }) => [
      type,
      `${count}`,
      reason,
      `${firstLine}`,
    ])
    parts.push(table([['NOT MAPPED', 'COUNT', 'REASON', 'FIRST LINE'], ...rows]))
  }
  if (notes.length > 0) parts.push(notes.join('\n'))
  return parts.join('\n\n')
}

function measureRows({ measure, loinc, unit, sources }: MeasureTotals): string[][] {
  const { display, isCumulative } = MEASURES[measure]
  const number = (value: number): number => Number(value.toFixed(1))
  const time = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace('T', ' ')
  return sources.map(({ source, count, sum, min, max, startMs, endMs }) => {
    const values = isCumulative ? `total ${number(sum)}` : `${number(min)} to ${number(max)}`
    const withUnit = `${values} ${unit.replaceAll(/[{}[\]]/g, '')}`
    return [display, loinc, source ?? '-', `${count}`, withUnit, time(startMs), time(endMs)]
  })
}
