/** Reads and checks a study file (docs/researchers/studies.md). */
import { Type, type Static, type TObject, type TProperties } from 'typebox'
import { Value } from 'typebox/value'
import { STUDY_FILE_CHARACTERS_MAX } from '../../client/studies/studies.ts'
import type { Study, StudyColumn, StudyCriterion } from '../../client/studies/study-types.ts'
import { parseYaml } from '../../host/yaml.ts'
import { maybeDayNumber } from '../../primitives/calendar.ts'
import { QUERY_LIMITS } from '../../primitives/calls/aggregate-query.ts'
import { SteleError } from '../../primitives/error.ts'
import { parseTerm } from '../../privacy/search/terms.ts'
import { isQuasiIdentifier, NO_CATEGORY, OTHER, placesOf, valueCount } from './columns.ts'
import { studyError } from './errors.ts'
import { parseVariant } from './variant.ts'

/** Sites add up one count for each class and each combination of published values. */
export const COMBINATIONS_MAX = 50_000
const VALUES_MAX = 2_000

const closed = <P extends TProperties>(properties: P, options: object = {}): TObject<P> =>
  Type.Object(properties, { additionalProperties: false, ...options })
const line = (maxLength: number) => Type.String({ minLength: 1, maxLength })
const day = Type.String()
const age = Type.Optional(Type.Integer({ minimum: 0, maximum: 130 }))
const codes = Type.Array(line(200), { minItems: 1, maxItems: 200 })
const period = { since: Type.Optional(day), until: Type.Optional(day) }
const criteria = Type.Array(closed({ codes, ...period }), { maxItems: 16, default: [] })
const number = Type.Optional(Type.Number({ minimum: -1e9, maximum: 1e9 }))

/** The fields that each kind of column needs. Only `since` and `until` are optional. */
const FIELDS: Readonly<Record<StudyColumn['kind'], readonly string[]>> = {
  age: [],
  sex: [],
  region: ['values'],
  presence: ['codes'],
  variant: ['variant'],
  category: ['categories'],
  measurement: ['codes', 'unit', 'min', 'max', 'step'],
}

const column = closed({
  name: Type.String({ pattern: '^[A-Za-z][A-Za-z0-9_]{0,39}$' }),
  kind: Type.Enum(Object.keys(FIELDS) as StudyColumn['kind'][]),
  values: Type.Optional(Type.Array(line(80), { minItems: 1, maxItems: 200 })),
  categories: Type.Optional(
    Type.Array(closed({ name: line(80), codes }), { minItems: 1, maxItems: 100 }),
  ),
  codes: Type.Optional(codes),
  unit: Type.Optional(line(40)),
  variant: Type.Optional(line(500)),
  min: number,
  max: number,
  step: number,
  ...period,
})

const schema = closed({
  name: Type.String({ pattern: '^[a-z][a-z0-9-]{0,47}$' }),
  title: line(120),
  description: line(2_000),
  purpose: Type.Enum(['HRESCH', 'PUBHLTH'], { default: 'HRESCH' }),
  sites: Type.Array(Type.Integer({ minimum: 1 }), { minItems: 1, maxItems: 64 }),
  cohort: closed(
    {
      ageMin: age,
      ageMax: age,
      sex: Type.Optional(Type.Enum(['female', 'male'])),
      has: criteria,
      lacks: criteria,
    },
    { default: {} },
  ),
  columns: Type.Array(column, { maxItems: 24, default: [] }),
  privacy: closed(
    {
      k: Type.Integer({ minimum: 2, maximum: 10_000, default: 5 }),
      l: Type.Optional(Type.Integer({ minimum: 2, maximum: 100 })),
      confidentiality: Type.Enum(['N', 'R', 'V'], { default: 'N' }),
      siteFloor: Type.Integer({ minimum: 2, maximum: 10_000, default: 2 }),
      overlaps: Type.Integer({ minimum: 0, maximum: 1_000, default: 3 }),
    },
    { default: {} },
  ),
  series: Type.Optional(
    closed({
      start: day,
      epsilon: Type.Number({ minimum: 0.01, maximum: 100 }),
      budget: Type.Number({ minimum: 0.01, maximum: 4_000 }),
    }),
  ),
  waitDays: Type.Number({ exclusiveMinimum: 0, maximum: 28, default: 14 }),
  reward: Type.Optional(closed({ coins: Type.Integer({ minimum: 1, maximum: 1e12 }) })),
})
type Written = Static<typeof schema>

const checker = {
  Check: (value: unknown): value is Written => Value.Check(schema, value),
  Errors: (value: unknown) => Value.Errors(schema, value),
}

const invalid = (field: string, rule: string): SteleError =>
  studyError('STUDY_INVALID', `${field} ${rule}`)

function demand(holds: boolean, field: string, rule: string): void {
  if (!holds) throw invalid(field, rule)
}

const isDistinct = (values: readonly unknown[]): boolean => new Set(values).size === values.length

/** Throws `STUDY_INVALID`. Reading the JSON of the result gives the same result. */
export function parseStudy(text: string): Study {
  const limit = STUDY_FILE_CHARACTERS_MAX
  demand(text.length <= limit, 'the file', `may have at most ${limit} characters`)
  const written = readFields(text)
  written.columns.forEach((each, at) => checkColumn(each, `columns.${at}`))
  const study = { ...written, sites: written.sites.toSorted((a, b) => a - b) } as Study
  const { sites, cohort, columns, title, description } = study
  demand(isDistinct(sites), 'sites', 'must name each member once')
  demand(isDistinct(columns.map(({ name }) => name)), 'columns', 'must have different names')
  demand((cohort.ageMin ?? 0) <= (cohort.ageMax ?? 130), 'cohort.ageMin', 'is above ageMax')
  for (const [field, value] of Object.entries({ title, description }))
    demand(isPlain(value.replaceAll('\n', ' ')), field, 'must be plain text')
  for (const list of ['has', 'lacks'] as const)
    cohort[list].forEach((each, at) => checkCriterion(each, `cohort.${list}.${at}`))
  const readsGenomes = columns.some(({ kind }) => kind === 'variant')
  const isLow = readsGenomes && study.privacy.confidentiality === 'N'
  demand(!isLow, 'privacy.confidentiality', 'must be R, because genomes are sensitive')
  if (study.series === undefined) checkTable(study)
  else checkSeries(study, study.series)
  return study
}

/** Stewards read these texts in a terminal, and must see what they approve. */
const isPlain = (text: string): boolean => text.isWellFormed() && !/[\p{Cc}\p{Bidi_C}]/u.test(text)

function readFields(text: string): Written {
  try {
    return parseYaml<Written>(schema, checker, text.replace(/^\uFEFF/, ''), 'the study file')
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { key, rule, reason, didYouMean, line: at } = error.details
    const where = typeof at === 'number' ? ` (line ${at})` : ''
    if (error.code === 'CONFIG_SYNTAX')
      throw invalid('the file', `is not valid YAML or JSON: ${String(reason)}${where}`)
    const hint = didYouMean === undefined ? '' : `; did you mean ${String(didYouMean)}?`
    const broken = rule === 'unknown key' ? 'is not a known field' : String(rule)
    throw invalid(key === '(root)' ? 'the file' : String(key), `${broken}${where}${hint}`)
  }
}

function checkColumn(written: Written['columns'][number], path: string): void {
  const { name: _name, kind, ...fields } = written
  const needed = FIELDS[kind]
  const allowed = needed.includes('codes') ? [...needed, 'since', 'until'] : needed
  for (const field of needed) demand(field in fields, `${path}.${field}`, `is needed for ${kind}`)
  for (const field of Object.keys(fields))
    demand(allowed.includes(field), `${path}.${field}`, `has no meaning for ${kind}`)

  const each = written as StudyColumn
  if ('codes' in each) checkCriterion(each, path)
  if (each.kind === 'region') checkLabels(each.values, OTHER, `${path}.values`)
  if (each.kind === 'variant') {
    const rule = 'must have the form ASSEMBLY:CHROM:POS:REF:ALT, such as GRCh38:17:43071077:T:C'
    demand(parseVariant(each.variant) !== undefined, `${path}.variant`, rule)
  }
  if (each.kind === 'category') {
    const names = each.categories.map(({ name }) => name)
    checkLabels(names, NO_CATEGORY, `${path}.categories`)
    each.categories.forEach((one, at) => checkCriterion(one, `${path}.categories.${at}`))
  }
  if (each.kind !== 'measurement') return
  const { min, max, step, unit } = each
  demand(isPlain(unit), `${path}.unit`, 'must be plain text')
  demand(step > 0 && min < max, path, 'needs a step above 0, and min below max')
  demand(placesOf(each) <= 6, path, 'may have at most six decimal places')
  const steps = (max - min) / step
  demand(Math.abs(steps - Math.round(steps)) < 1e-6, path, 'needs whole steps from min to max')
  demand(steps <= VALUES_MAX, path, `may have at most ${VALUES_MAX} steps`)
}

function checkLabels(labels: readonly string[], reserved: string, path: string): void {
  const folded = [...labels, reserved, '*'].map((label) => label.trim().toLowerCase())
  demand(isDistinct(folded), path, `must differ from each other, and from "${reserved}" and "*"`)
  demand(labels.every(isPlain) && !folded.includes(''), path, 'must be plain text')
}

function checkCriterion({ codes: list, since, until }: StudyCriterion, path: string): void {
  for (const [field, value] of Object.entries({ since, until }))
    demand(
      value === undefined || isDay(value),
      `${path}.${field}`,
      'is not a day in the form YYYY-MM-DD',
    )
  demand((since ?? '') <= (until ?? '9999'), `${path}.since`, 'is after until')
  for (const code of list) {
    const rule = 'must have the form system|code, such as http://loinc.org|4548-4'
    demand(/^[^|\s]+\|\S+$/.test(code) && isPlain(code), `${path}.codes`, rule)
    parseTerm('code', code)
  }
}

const isDay = (text: string): boolean => maybeDayNumber(text) !== undefined

const combinations = (columns: readonly StudyColumn[]): number =>
  columns.reduce((product, each) => product * valueCount(each), 1)

function checkTable({ columns, sites }: Study): void {
  demand(columns.some(isQuasiIdentifier), 'columns', 'need one of the kinds age, sex and region')
  const count = combinations(columns.filter((each) => !isQuasiIdentifier(each)))
  const rule = `have ${count} combinations of values, and several sites can count ${COMBINATIONS_MAX}; use fewer columns or larger steps`
  demand(sites.length === 1 || count <= COMBINATIONS_MAX, 'columns', rule)
}

function checkSeries(
  { columns, cohort, reward }: Study,
  series: NonNullable<Study['series']>,
): void {
  const { axes, cells } = QUERY_LIMITS
  demand(reward === undefined, 'reward', 'is only for a table, not for a series')
  demand(isDay(series.start), 'series.start', 'is not a day in the form YYYY-MM-DD')
  demand(series.epsilon <= series.budget, 'series.budget', 'must be at least epsilon')
  demand(cohort.has.length > 0, 'cohort.has', 'must say which records make a case')
  demand(columns.length <= axes, 'columns', `may be at most ${axes} in a series`)
  demand(
    !columns.some(({ kind }) => kind === 'measurement' || kind === 'variant'),
    'columns',
    'of a series cannot be measurements or variants',
  )
  demand(combinations(columns) <= cells, 'columns', `may have at most ${cells} combinations`)
}
