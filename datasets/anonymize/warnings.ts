// Finds what the steward should know about a release that meets its policy. Warnings are computed
// from the released rows and quote no cell, so they reveal nothing about suppressed rows.
import {
  cellText,
  columnOf,
  rational,
  rationalToText,
} from '../../contracts/anonymization/kernel/index.ts'
import type {
  AttributeDefinition,
  DatasetDefinition,
  Release,
  ReleasedPayload,
  Table,
} from '../../contracts/anonymization/kernel/index.ts'
import { isFreeText } from '../../interop/free-text/recognise.ts'
import { typeOfValues } from './columns.ts'
import { identifierSigns } from './identifiers.ts'
import { hasModel, hiddenBreaches } from './protections.ts'
import { meansUnknown, spellingKey } from './spellings.ts'
import type { Warning } from './protections.ts'

/** The normalised certainty penalty from which a column counts as lost. */
const LOSS_MIN = 0.9
/** A column with no more different numbers than this may well hold categories. */
const CATEGORIES_MAX = 5

const percent = (share: string): string => `${Number((Number(share) * 100).toFixed(2))} %`

/** With `original`, a column that is left with a single label counts as lost too. */
export function releaseWarnings(
  release: Release,
  definition: DatasetDefinition,
  original?: Table,
): Warning[] {
  const distances = release.payload.flatMap((column) => distanceWarning(column, definition))
  return [
    ...definition.attributes.flatMap((each) =>
      freeTextWarning(each, publishedTexts(release, each)),
    ),
    ...release.payload.flatMap(identifierWarning),
    ...distances,
    ...release.payload.flatMap((column) => homogeneityWarning(column, release, definition)),
    ...countedApartWarnings(release, definition),
    ...release.quasi.flatMap((_, at) => lossWarning(release, at, original, distances[0]?.column)),
    ...release.quasi.flatMap(({ name, values }) => {
      const { ranges } = definition.attributes.find((each) => each.name === name)!
      const isExact = ranges !== 'rounded' && values.some(({ kind }) => kind === 'range')
      return isExact ? [exactRangeEnds(name)] : []
    }),
  ]
}

/** Columns of an older release that were cut at the median although the definition gives bands. */
export function bandsIgnored({ quasi }: Release, { attributes }: DatasetDefinition): Warning[] {
  return quasi
    .filter(({ values }) => values.some(({ kind }) => kind === 'range'))
    .filter(({ name }) => attributes.some((each) => each.name === name && each.ranges === 'bands'))
    .map(({ name }) => ({
      code: 'bands-not-used',
      column: name,
      message: `This release does not use the hierarchy of ${name}. Make it again to publish your bands.`,
    }))
}

export const looksLikeIdentifier = (column: string, signs: readonly string[]): Warning => ({
  code: 'looks-like-identifier',
  column,
  message:
    `${column} is published unchanged but looks like an identifier: ${signs.join('; ')}. ` +
    'k and the risk figures do not cover it. Leave it out, or make it a quasi-identifier.',
})

export const exactRangeEnds = (column: string): Warning => ({
  code: 'exact-range-ends',
  column,
  message:
    `Ranges of ${column} end at people's own values, including the lowest and the highest. ` +
    'To hide them, give the column bands and use the algorithm local or hierarchy.',
})

function publishedTexts(
  { quasi, payload }: Release,
  { name }: AttributeDefinition,
): readonly string[] {
  const generalised = quasi
    .find((each) => each.name === name)
    ?.values.flatMap((value) => (value.kind === 'set' ? value.values : cellText(value)))
  // A quasi-identifier often names a town or an employer, and k covers that. It does not cover a note.
  if (generalised !== undefined)
    return generalised.filter((text) => text.split(' ').length > 3 || /[。，]/.test(text))
  return payload.find((each) => each.name === name)?.values ?? []
}

/** A value that the definition lists under `order` is a category that its author has read. */
export function freeTextWarning(
  { name, type, order }: AttributeDefinition,
  values: readonly string[],
): Warning[] {
  if (type !== 'categorical') return []
  const listed = new Set(order)
  if (!values.some((value) => !listed.has(value) && isFreeText(value))) return []
  const message =
    `${name} seems to hold free text, which can name people and places. k and the risk figures ` +
    'do not cover that. Leave the column out, or pass the table through `stele deidentify` first.'
  return [{ code: 'free-text', column: name, message }]
}

/** The ordered distance is the weaker promise, and is wrong for codes, so the steward must choose it. */
function distanceWarning(
  { name, type, values }: ReleasedPayload,
  { policy }: DatasetDefinition,
): Warning[] {
  const model = policy.closeness?.find(
    (each) => each.attribute === name && each.distance === 'equal',
  )
  if (model === undefined) return []
  const known = values.filter((value) => !meansUnknown(value))
  const hasGaps = known.length < values.length
  if (known.length <= CATEGORIES_MAX) return []
  if ((hasGaps ? typeOfValues(name, known) : type) === 'categorical') return []
  const message =
    `t-closeness takes each of the ${known.length} values of ${name} as a category of its own, ` +
    'which forces large classes. For measurements and dates, replace --t by a --definition with ' +
    '`version: 1` and ' +
    `\`policy: { closeness: [{ attribute: ${name}, distance: ordered, t: ${model.t} }] }\`.` +
    (hasGaps ? ' That distance needs a value in every row, so add --missing drop-row.' : '')
  return [{ code: 'numbers-as-categories', column: name, message }]
}

function identifierWarning(column: ReleasedPayload): Warning[] {
  const signs = identifierSigns(column)
  return signs.length === 0 ? [] : [looksLikeIdentifier(column.name, signs)]
}

function homogeneityWarning(
  { name, role, type, values, codes }: ReleasedPayload,
  { classSizes, rowCount }: Release,
  { policy }: DatasetDefinition,
): Warning[] {
  if (role !== 'sensitive') return []
  // Under a model, spellings are merged already, and what is left was kept apart on purpose.
  const textKey = hasModel(policy, name) ? String : spellingKey
  const keyOf = type === 'integer' || type === 'decimal' ? Number : textKey
  const keys = values.map((value) => (meansUnknown(value) ? undefined : keyOf(value)))
  let start = 0
  let rows = 0
  let classes = 0
  for (const size of classSizes) {
    const found = new Set(Array.from(codes.subarray(start, (start += size)), (code) => keys[code]))
    found.delete(undefined)
    if (found.size === 1) [rows, classes] = [rows + size, classes + 1]
  }
  if (rows === 0) return []
  const share = rationalToText(rational(rows, rowCount), 4)
  const message =
    `${percent(share)} of the rows (${rows} of ${rowCount}, in ${classes} of ` +
    `${classSizes.length} classes) are in a class where all share one value of ${name}. Knowing ` +
    'that a person is in such a class reveals the value. Require l-diversity (--l 2).'
  return [{ code: 'homogeneous-classes', column: name, message, share, rows }]
}

function countedApartWarnings(release: Release, definition: DatasetDefinition): Warning[] {
  const columns = new Set(hiddenBreaches(release, definition).map(({ column }) => column!))
  return [...columns].map((column) => ({
    code: 'values-counted-apart',
    column,
    message:
      `${column} meets the policy only if spellings of one value, or unknown values, count as ` +
      'different values. Make the release again.',
  }))
}

/** `unordered` names a column of numbers that t-closeness takes as categories. */
function lossWarning(
  { quasi, metrics }: Release,
  at: number,
  original?: Table,
  unordered?: string,
): Warning[] {
  const { name, values } = quasi[at]!
  const varied = original !== undefined && columnOf(original, name)!.values.length > 1
  const isOneLabel = varied && values.length === 1 && values[0]!.kind !== 'exact'
  const share = isOneLabel ? '1.0000' : rationalToText(metrics.ncpByColumn[at]!, 4)
  if (Number(share) < LOSS_MIN) return []
  const advice =
    unordered === undefined
      ? 'Check its type and hierarchy: one rare value or band can keep a whole column general. ' +
        'Or use fewer quasi-identifiers.'
      : `The likely cause is t-closeness of ${unordered} without \`distance: ordered\`.`
  const message = `${name} has lost ${percent(share)} of its information. ${advice}`
  return [{ code: 'information-lost', column: name, message, share }]
}
