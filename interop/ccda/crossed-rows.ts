/**
 * Finds the medicines and vaccines whose references lead to another drug's row of the table.
 * Some systems number the rows in one order, and the entries in another.
 */
import { ingredientsIn, withoutStrength } from '../../clinical/terminology/drugs.ts'
import { folded } from '../../clinical/values.ts'

/** An entry, with the names that it has without the table, and the rows that it refers to. */
export interface DrugEntry<Row> {
  readonly names: readonly string[]
  readonly cited: readonly Row[]
}

export interface RowMatch<Row> {
  /** The entry's own row. Undefined unless exactly one row fits best. */
  readonly own: Row | undefined
  /** The cited rows that describe another drug. */
  readonly foreign: readonly Row[]
}

interface DrugName {
  readonly whole: string
  /** Without strength and form. */
  readonly words: readonly string[]
  readonly ingredients: readonly string[]
  readonly strengths: readonly number[]
}

/**
 * How well two names agree. `partly` is another strength, combination or kind of the drug. `none`
 * may be an unknown brand.
 */
const FIT = { none: 0, partly: 1, well: 2, exactly: 3 }
const NAME_LENGTH_MAX = 200
const NUMBER_BEFORE_UNIT = /(?<![\d.])[\d.]+(?= ?(?:mc?g|g\b|%|meq|uni?t))/gi
const NAMES_MAX = 4
/** Every entry is compared with every row, up to this many pairs. */
const PAIRS_MAX = 250_000

function parseName(written: string): DrugName {
  const name = written.slice(0, NAME_LENGTH_MAX)
  const strengths = name.match(NUMBER_BEFORE_UNIT) ?? []
  return {
    whole: folded(name),
    words: withoutStrength(name).match(/\p{L}{3,}/gu) ?? [],
    ingredients: ingredientsIn(name),
    strengths: strengths.map(Number),
  }
}

/** Rates, as a `FIT`, how well an entry's name agrees with the name that a row shows. */
function compareNames(entryName: DrugName, rowName: DrugName): number {
  if (entryName.whole !== '' && entryName.whole === rowName.whole) return FIT.exactly
  const sharesIngredient = entryName.ingredients.some((each) => rowName.ingredients.includes(each))
  const [firstWord = ''] = entryName.words
  if (!sharesIngredient && !rowName.words.includes(firstWord)) return FIT.none
  const doStrengthsAgree =
    rowName.strengths.length === 0 ||
    entryName.strengths.every((each) => rowName.strengths.includes(each))
  const doIngredientsAgree = entryName.ingredients.join() === rowName.ingredients.join()
  return doStrengthsAgree && doIngredientsAgree ? FIT.well : FIT.partly
}

/** Tells a drug's row from one that continues the row above, such as "Do not take with aspirin". */
const beginsWithDrug = ({ words }: DrugName): boolean => ingredientsIn(words[0] ?? '').length > 0

/**
 * Parses an entry's names. A bare ingredient fits every strength, so only the names with one count
 * if there are any.
 */
function parseNames(written: readonly string[]): DrugName[] {
  const names = written.slice(0, NAMES_MAX).map(parseName)
  const withStrength = names.filter(({ strengths }) => strengths.length > 0)
  return withStrength.length > 0 ? withStrength : names
}

/** An entry, with how well each row fits its names. */
interface RatedEntry<Row> {
  readonly isNamed: boolean
  readonly cited: readonly Row[]
  readonly fit: (row: Row) => number
  /** The cited rows that are also among the best fits. */
  readonly confirmed: readonly Row[]
}

function rateRows<Row>(
  { names, cited }: DrugEntry<Row>,
  rowNames: ReadonlyMap<Row, DrugName>,
): RatedEntry<Row> {
  const entryNames = parseNames(names)
  const fits = new Map<Row, number>()
  for (const [row, name] of rowNames)
    fits.set(row, Math.max(FIT.none, ...entryNames.map((each) => compareNames(each, name))))
  const fit = (row: Row): number => fits.get(row)!
  const confirmed = bestRows([...rowNames.keys()], fit).filter((row) => cited.includes(row))
  return { isNamed: entryNames.length > 0, cited, fit, confirmed }
}

/**
 * Returns a match for each entry, or none at all if the table is too large. A reference is trusted
 * unless the names speak against it, because a table may have a brand that Stele does not know.
 */
export function matchRows<Row extends { readonly name: string }>(
  entries: readonly DrugEntry<Row>[],
  rows: readonly Row[],
): RowMatch<Row>[] {
  if (entries.length * rows.length > PAIRS_MAX) return []
  const rowNames = new Map(rows.map((row) => [row, parseName(row.name)]))
  const rated = entries.map((entry) => rateRows(entry, rowNames))
  const confirmedRows = new Set(rated.flatMap(({ confirmed }) => confirmed))
  const unconfirmedRows = rows.filter((row) => !confirmedRows.has(row))
  const bestFitByRow = new Map<Row, number>()
  for (const { confirmed, fit } of rated)
    for (const row of confirmed.length > 0 ? confirmed : rows)
      bestFitByRow.set(row, Math.max(bestFitByRow.get(row) ?? FIT.none, fit(row)))
  return rated.map((entry) => matchEntry(entry, { rowNames, unconfirmedRows, bestFitByRow }))
}

/** What is known of the table's rows once all entries are rated. */
interface RatedTable<Row> {
  readonly rowNames: ReadonlyMap<Row, DrugName>
  /** The rows that no entry has confirmed. */
  readonly unconfirmedRows: readonly Row[]
  /** How well each row fits any entry that has no confirmed row elsewhere. */
  readonly bestFitByRow: ReadonlyMap<Row, number>
}

/** Decides which of an entry's cited rows are another drug's, and which row is its own. */
function matchEntry<Row>(
  { isNamed, cited, fit, confirmed }: RatedEntry<Row>,
  { rowNames, unconfirmedRows, bestFitByRow }: RatedTable<Row>,
): RowMatch<Row> {
  const bestUnconfirmedRows = bestRows(unconfirmedRows, fit)
  const hasConfirmedRow = confirmed.length > 0
  const [bestRow] = hasConfirmedRow ? confirmed : bestUnconfirmedRows
  const fitsAnotherEntry = (row: Row): boolean => (bestFitByRow.get(row) ?? FIT.none) > fit(row)

  /** Whether a row is surely another drug's: it fits another entry better, or names another drug. */
  function isOtherDrug(row: Row): boolean {
    if (fitsAnotherEntry(row)) return true
    return fit(row) === FIT.none && beginsWithDrug(rowNames.get(row)!)
  }

  function isForeign(row: Row): boolean {
    // A row that names no drug may continue the confirmed one.
    if (hasConfirmedRow && fit(row) === FIT.none) return isOtherDrug(row)
    // Against a row that fits well it takes both doubts, and against any other one is enough.
    const hasBetterRow = bestRow !== undefined && fit(bestRow) > fit(row)
    if (fit(row) >= FIT.well) return fitsAnotherEntry(row) && hasBetterRow
    return fitsAnotherEntry(row) || hasBetterRow
  }

  const foreign = isNamed ? cited.filter(isForeign) : []
  const notForeign = cited.filter((row) => !foreign.includes(row))
  const trustedRows = bestRows(notForeign, fit)
  // An entry moves to an unconfirmed row only if a cited one is surely another drug's. If that may be its
  // own after all, the entry gets the dose of neither row.
  const isRedirected = trustedRows.length === 0 && foreign.some(isOtherDrug)
  const candidates = isRedirected
    ? bestUnconfirmedRows.filter((row) => !fitsAnotherEntry(row))
    : trustedRows
  return { own: candidates.length === 1 ? candidates[0] : undefined, foreign }
}

/** The rows that fit best, if any fits at all. */
function bestRows<Row>(rows: readonly Row[], fit: (row: Row) => number): Row[] {
  const best = rows.reduce((most, row) => Math.max(most, fit(row)), FIT.partly)
  return rows.filter((row) => fit(row) === best)
}
