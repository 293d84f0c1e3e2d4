/** A chart for people: its table, and what to say about the parts that are missing. */
import { parseResource } from '../../client/charts/bundle.ts'
import type { ChartContents, ChartResource } from '../../client/charts/types.ts'
import { SHARE_FAULT_CODES } from '../../client/packs/codes.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { plain, table } from './output.ts'

const CELL_MAX = 56
/** Significant digits of a fraction in the table. The Bundle has the exact value. */
const DIGITS = 6

export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`

/** Long text is cut between words where it has any, so that no number loses its last digits. */
export function cell(text: string | undefined): string {
  const letters = [...plain((text ?? '').slice(0, 4 * CELL_MAX))]
  if (letters.length <= CELL_MAX) return letters.join('')
  const space = letters.lastIndexOf(' ', CELL_MAX - 1)
  return `${letters.slice(0, space > 0 ? space : CELL_MAX - 1).join('')}…`
}

const field = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[name] : undefined
const items = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])
const scalar = (value: unknown): string | undefined =>
  ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : undefined

function conceptText(concept: unknown): string | undefined {
  const [coding] = items(field(concept, 'coding'))
  return scalar(field(concept, 'text') ?? field(coding, 'display') ?? field(coding, 'code'))
}

function quantityText(quantity: unknown): string | undefined {
  const exact = field(quantity, 'value')
  const isFraction = typeof exact === 'number' && !Number.isInteger(exact)
  const value = scalar(isFraction ? Number(exact.toPrecision(DIGITS)) : exact)
  const unit = scalar(field(quantity, 'unit') ?? field(quantity, 'code')) ?? ''
  return value && `${scalar(field(quantity, 'comparator')) ?? ''}${value} ${unit}`.trim()
}

const valueText = (json: unknown): string | undefined =>
  quantityText(field(json, 'valueQuantity')) ??
  conceptText(field(json, 'valueCodeableConcept')) ??
  scalar(field(json, 'valueString') ?? field(json, 'valueInteger') ?? field(json, 'valueBoolean'))

/** The order of components is not fixed, so each is named by the first word of its code. */
function componentsText(json: unknown): string {
  return items(field(json, 'component'))
    .map(
      (each) =>
        `${conceptText(field(each, 'code'))?.split(' ')[0] ?? '?'} ${valueText(each) ?? '?'}`,
    )
    .join(', ')
}

/** Statuses that go without saying. Any other, such as `entered-in-error`, is shown first. */
const USUAL = new Set(['final', 'completed', 'finished', 'current', 'confirmed'])

/** What a resource is about, and its result or state, in a few words each. */
export function summaryOf({ descriptor, bytes }: ChartResource): {
  readonly title: string
  readonly value: string
} {
  const json = bytes && parseResource(bytes)?.json
  const [code] = descriptor.codes
  const title =
    descriptor.title ?? code?.display ?? conceptText(field(json, 'code')) ?? code?.code ?? ''
  if (bytes === undefined) return { title, value: '' }
  if (json === undefined) return { title, value: `file of ${counted(bytes.length, 'byte')}` }
  const states = [
    conceptText(json['verificationStatus']) ?? scalar(json['verificationStatus']),
    conceptText(json['clinicalStatus']) ?? scalar(json['clinicalStatus']),
    scalar(json['status']),
  ].filter((state) => !USUAL.has(state?.toLowerCase() ?? ''))
  const value = [...states, valueText(json) ?? componentsText(json)].filter(Boolean).join(', ')
  return { title, value }
}

export function chartTable(resources: readonly ChartResource[]): string {
  const rows = resources.map((resource) => {
    const { date, resourceType, codes, writer } = resource.descriptor
    const { title, value } = summaryOf(resource)
    const cells = [date?.slice(0, 10), resourceType, codes[0]?.code, title, value]
    return [...cells, resource.source.name, writer].map(cell)
  })
  return table([['DATE', 'TYPE', 'CODE', 'DESCRIPTION', 'VALUE', 'SOURCE', 'WRITER'], ...rows])
}

/** One line for each node that sent a bad share, and for each reason why records are missing. */
export function chartWarnings({
  faults,
  missing,
}: Pick<ChartContents, 'faults' | 'missing'>): string[] {
  const meanings: Readonly<Record<string, string>> = SHARE_FAULT_CODES
  const lines = faults
    .filter(({ code }) => Object.hasOwn(meanings, code))
    .map(({ node, code }) => `warning: node ${node}: ${code}: ${meanings[code]}`)
  const groups = groupBy(
    missing,
    ({ source, format, code }) => `${source.member} ${format} ${code}`,
  )
  for (const group of groups.values()) {
    const { source, format, code } = group[0]!
    const what = counted(group.length, format === 1 ? 'older record' : 'large file')
    const why =
      code === 'CLIENT_KEY_NOT_RELEASED'
        ? 'its custodian did not answer; try again later, or with a longer --wait'
        : `${code} (see docs/errors.md)`
    lines.push(
      `incomplete: ${what} from ${source.name} ${group.length === 1 ? 'is' : 'are'} missing: ${why}`,
    )
  }
  return lines.map(plain)
}
