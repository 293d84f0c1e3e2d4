/** The options of every command that reads a table, and the text that says how it was read. */
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { COLUMN_TYPES, DATE_ORDERS, DECIMAL_MARKS } from '../../../interop/table/options.ts'
import type { ReadOptions, TableReading } from '../../../interop/table/options.ts'
import { integer } from '../command-options.ts'
import { table } from '../output.ts'

const GROUP = 'Reading the table:'

const list = (value: string, before: readonly string[] = []): string[] => [
  ...before,
  ...value.split(',').map((item) => item.trim()),
]

function delimiter(value: string): string {
  if (value === 'tab' || value === '\\t') return '\t'
  if (/^[^"\r\n]$/.test(value)) return value
  throw new InvalidArgumentError('Expected one character other than a quote, or "tab".')
}

function encoding(label: string): string {
  try {
    return new TextDecoder(label).encoding
  } catch {
    throw new InvalidArgumentError('Expected a name such as utf-8, utf-16le or windows-1250.')
  }
}

function types(value: string, before: ReadOptions['type'] = []): ReadOptions['type'] {
  const added = list(value).map((item) => {
    const [, column, name] = /^(.+?)\s*=\s*(\w+)$/.exec(item) ?? []
    const type = COLUMN_TYPES.find((each) => each === name)
    if (column !== undefined && type !== undefined) return [column, type] as const
    throw new InvalidArgumentError(`Expected column=type, with one of ${COLUMN_TYPES.join(', ')}.`)
  })
  return [...before, ...added]
}

/** Adds the options. Their values are a `ReadOptions`. */
export function tableOptions(command: Command): Command {
  const options = [
    new Option(
      '--type <column=type>',
      `type of a column, repeatable: ${COLUMN_TYPES.join(', ')} (default: detected)`,
    ).argParser(types),
    new Option(
      '--date-order <order>',
      'order of day, month and year in a date such as 3/4/2025',
    ).choices(DATE_ORDERS),
    new Option('--latest-year <year>', 'latest year that a two-digit year can mean').argParser(
      integer(1900, 2200),
    ),
    new Option('--decimal <mark>', 'decimal mark in a number such as 1.234').choices(DECIMAL_MARKS),
    new Option(
      '--missing-markers <texts>',
      'values that mean "missing", separated by commas, besides empty, ?, NA, N/A, NULL and the like',
    ).argParser(list),
    new Option(
      '--invalid <policy>',
      'what to do with a cell that does not fit its column (default: refuse)',
    ).choices(['refuse', 'missing']),
    new Option(
      '--sheet <name>',
      'sheet of a workbook, by name or number (default: the one with the columns)',
    ),
    new Option('--columns <names>', 'column names, for a file without a header').argParser(
      (value, before?: readonly string[]) => list(value, before).filter((name) => name !== ''),
    ),
    new Option('--delimiter <char>', 'field separator, or "tab" (default: detected)').argParser(
      delimiter,
    ),
    new Option(
      '--encoding <name>',
      'text encoding (default: UTF-8, UTF-16 or Windows-1252, detected)',
    ).argParser(encoding),
  ]
  for (const option of options) command.addOption(option.helpGroup(GROUP))
  return command
}

/** How a table was read: its format, the rows that were skipped, and a line for each column. */
export function formatReading(reading: TableReading): string {
  const { rows, sheet, encoding, separator, skipped, columns } = reading
  const source =
    sheet === undefined
      ? `CSV in ${encoding}, separator ${JSON.stringify(separator)}`
      : `sheet ${JSON.stringify(sheet)}`
  const skips = skipped.map(({ kind, count, firstLine }) =>
    count === 1
      ? `skipped 1 ${kind} row at line ${firstLine}`
      : `skipped ${count} ${kind} rows from line ${firstLine}`,
  )
  const lines = columns.map(({ name, type, missing, notes }) => [
    name,
    type,
    String(missing),
    notes.join(', '),
  ])
  return [
    [`read ${rows} rows from ${source}`, ...skips].join('; '),
    table([['COLUMN', 'READ AS', 'MISSING', 'NOTES'], ...lines]),
  ].join('\n')
}
