/** Reads and checks a study file (docs/researchers/studies.md). */
import { Type, type Static, type TObject, type TProperties, type TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { STUDY_FILE_CHARACTERS_MAX } from '../client/studies.ts'
import type { Study, StudyCodeSet, StudyColumn } from '../client/study-types.ts'
import { parseYaml } from '../../../host/yaml.ts'
import { QUERY_LIMITS } from '../../../primitives/calls/aggregate-query.ts'
import { SteleError } from '../../../primitives/error.ts'
import { checkModel, modelSchema } from './models/check-model.ts'
import { checkCriteria, demand, invalid, isDay, isDistinct, isPlain } from './check-criteria.ts'
import { isQuasiIdentifier, NO_CATEGORY, OTHER, placesOf, valueCount } from './columns.ts'
import { criteriaOf } from './criteria.ts'
import { checkExceptions, joinMembers } from './code-checks.ts'
import { parseAroundCodes } from './long-lists.ts'
import { parseVariant } from './variant.ts'

/** Sites add up one count for each class and each combination of published values. */
export const COMBINATIONS_MAX = 50_000
const VALUES_MAX = 2_000
/** A model lists no values, so its numbers can be as fine as the records have them. */
const MODEL_STEPS_MAX = 1e9
const MEMBERS_MAX = 100
const DEPTH_MAX = 6

const closed = <P extends TProperties>(properties: P, options: object = {}): TObject<P> =>
  Type.Object(properties, { additionalProperties: false, ...options })
const line = (maxLength: number) => Type.String({ minLength: 1, maxLength })
const day = Type.String()
const age = Type.Optional(Type.Integer({ minimum: 0, maximum: 130 }))
const codes = Type.Optional(Type.Array(line(200)))
const setName = Type.String({ pattern: '^[A-Za-z][A-Za-z0-9_-]{0,39}$' })
const days = Type.Optional(Type.Integer({ minimum: -50_000, maximum: 50_000 }))
const count = Type.Optional(Type.Integer({ minimum: 0, maximum: 10_000 }))
const pick = Type.Optional(Type.Enum(['first', 'last']))
const EVENTS = [
  'diagnosis',
  'medicine',
  'result',
  'procedure',
  'vaccination',
  'visit',
  'death',
  'allergy',
]
const events = {
  event: Type.Optional(Type.Enum(EVENTS)),
  codes,
  codeSet: Type.Optional(setName),
  since: Type.Optional(day),
  until: Type.Optional(day),
}
const side = Type.Optional(Type.Enum(['start', 'end']))
const window = Type.Optional(closed({ from: days, to: days, anchor: side }))
const number = Type.Optional(Type.Number({ minimum: -1e9, maximum: 1e9 }))
const sex = Type.Optional(Type.Enum(['female', 'male']))
const flag = Type.Optional(Type.Literal(true))
const length = Type.Optional(Type.Integer({ minimum: 0, maximum: 50_000 }))

// `Type.Optional` copies its argument in depth, which is exponential for nested criteria. These two
// add the inner schemas afterwards, so that they stay shared.
const section = (properties: TProperties): TSchema =>
  Object.assign(Type.Optional(closed({}, { minProperties: 1 })), { properties })
const list = (items: TSchema, maxItems: number): TSchema =>
  Object.assign(Type.Optional(Type.Array(Type.Unknown(), { minItems: 1, maxItems })), { items })

/** These narrow the events without regard to a reference event, so an index may have them too. */
const properties = {
  firstEver: flag,
  value: section({
    min: number,
    max: number,
    above: number,
    below: number,
    unit: Type.Optional(line(40)),
    writtenIn: list(line(40), 32),
  }),
  answers: list(line(200), 100),
}
const ownFields = {
  ...events,
  ...properties,
  window,
  when: Type.Optional(Type.Enum(['starts', 'overlaps', 'current'])),
  timing: list(closed({ of: side, from: days, to: days, anchor: side }), 4),
  sameVisit: flag,
  atLeast: count,
  atMost: count,
  count: Type.Optional(Type.Enum(['days', 'records'])),
  age: section({ min: age, max: age, by: Type.Optional(Type.Enum(['year'])) }),
  sex,
  observed: section({ before: length, after: length }),
  day: section({ since: events.since, until: events.until }),
}

/** The fields of a criterion in which groups and `where` nest at most `depth` deep. */
function criterionFields(depth: number): TProperties {
  if (depth === 0) return ownFields
  const members = list(closed(criterionFields(depth - 1)), MEMBERS_MAX)
  return { ...ownFields, any: members, all: members, none: members, where: members }
}

const criterion = criterionFields(DEPTH_MAX)
const criteria = Type.Array(closed(criterion), { maxItems: MEMBERS_MAX, default: [] })
const selection = { ...events, ...properties, where: criterion['where']! }
const selections = { ...selection, any: list(closed(selection), MEMBERS_MAX) }
const PICKS = ['first', 'last', 'first-qualifying', 'last-qualifying']
const index = section({ ...selections, pick: Type.Optional(Type.Enum(PICKS)) })
const rules = list(closed(criterion), MEMBERS_MAX)
const entries = section({
  pick: Type.Optional(Type.Enum([...PICKS, 'every'])),
  events: section(selections),
  has: rules,
  lacks: rules,
  exit: section({ anchor: side, days: length, gap: length }),
})

const SELECTING = [...Object.keys(events), 'window']

/** The fields that each kind of column needs, and those that it may have. */
const FIELDS: Readonly<Record<StudyColumn['kind'], { needs?: string[]; takes?: string[] }>> = {
  age: {},
  sex: {},
  region: { needs: ['values'] },
  presence: { takes: [...Object.keys(criterion), 'entries'] },
  variant: { needs: ['variant'] },
  category: { needs: ['categories'] },
  measurement: { needs: ['unit', 'min', 'max', 'step'], takes: [...SELECTING, 'pick'] },
  days: { needs: ['window', 'step'], takes: [...SELECTING, 'censor', 'entries'] },
}

const column = closed({
  name: Type.String({ pattern: '^[A-Za-z][A-Za-z0-9_]{0,39}$' }),
  kind: Type.Enum(Object.keys(FIELDS) as StudyColumn['kind'][]),
  values: Type.Optional(Type.Array(line(80), { minItems: 1, maxItems: 200 })),
  categories: list(closed({ name: line(80), ...criterion }), 100),
  unit: Type.Optional(line(40)),
  variant: Type.Optional(line(500)),
  min: number,
  max: number,
  step: number,
  pick,
  censor: Type.Optional(Type.Enum(['last-contact', 'end-of-follow-up'])),
  ...criterion,
  entries,
})

const codeSet = closed({
  name: setName,
  codes,
  except: codes,
  file: Type.Optional(line(1_000)),
  system: Type.Optional(line(200)),
})

const schema = closed({
  name: Type.String({ pattern: '^[a-z][a-z0-9-]{0,47}$' }),
  title: line(120),
  description: line(2_000),
  purpose: Type.Enum(['HRESCH', 'PUBHLTH'], { default: 'HRESCH' }),
  sites: Type.Array(Type.Integer({ minimum: 1 }), { minItems: 1, maxItems: 64 }),
  codeRules: Type.Optional(Type.Literal(2)),
  codeSets: Type.Optional(Type.Array(codeSet, { maxItems: 128 })),
  cohort: closed(
    {
      ageMin: age,
      ageMax: age,
      ageOn: Type.Optional(day),
      sex,
      index,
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
  model: Type.Optional(modelSchema),
  waitDays: Type.Number({ exclusiveMinimum: 0, maximum: 28, default: 14 }),
  reward: Type.Optional(closed({ coins: Type.Integer({ minimum: 1, maximum: 1e12 }) })),
})
type Written = Static<typeof schema>

const checker = {
  Check: (value: unknown): value is Written => Value.Check(schema, value),
  Errors: (value: unknown) => Value.Errors(schema, value),
}

/** Gives the members of the code set in a file that a study names. */
export type LoadCodeSet = (file: string, system: string | undefined) => Omit<StudyCodeSet, 'name'>

/**
 * Throws `STUDY_INVALID`. Reading the JSON of the result gives the same result. A study's id is the
 * hash of that JSON, so a field that is added to the format must get no default here.
 */
export function parseStudy(text: string, load?: LoadCodeSet): Study {
  const limit = STUDY_FILE_CHARACTERS_MAX
  demandLength(text)
  const written = parseAroundCodes(text, readFields)
  const codeSets = written.codeSets?.map((each, at) => resolved(each, `codeSets.${at}`, load))
  const study = {
    ...written,
    sites: written.sites.toSorted((a, b) => a - b),
    ...(codeSets && { codeSets }),
  } as unknown as Study
  const stepsMax = study.model ? MODEL_STEPS_MAX : VALUES_MAX
  written.columns.forEach((each, at) => checkColumn(each, `columns.${at}`, stepsMax))
  for (const each of criteriaOf(study)) (each.criterion as { codes?: unknown }).codes ??= []
  const { sites, cohort, columns, title, description } = study
  demand(isDistinct(sites), 'sites', 'must name each member once')
  demand(isDistinct(columns.map(({ name }) => name)), 'columns', 'must have different names')
  demand((cohort.ageMin ?? 0) <= (cohort.ageMax ?? 130), 'cohort.ageMin', 'is above ageMax')
  for (const [field, value] of Object.entries({ title, description }))
    demand(isPlain(value.replaceAll('\n', ' ')), field, 'must be plain text')
  checkCriteria(study)
  checkExceptions(study)
  const readsGenomes = columns.some(({ kind }) => kind === 'variant')
  const isLow = readsGenomes && study.privacy.confidentiality === 'N'
  demand(!isLow, 'privacy.confidentiality', 'must be R, because genomes are sensitive')
  if (study.model !== undefined) checkModel(study, study.model)
  else if (study.series === undefined) checkTable(study)
  else checkSeries(study, study.series)
  const size = JSON.stringify(study).length
  demand(
    size <= limit,
    'the study',
    `has ${size} characters with its code sets; the limit is ${limit}`,
  )
  return study
}

/** The members travel in the study, so that stewards approve them and not a file's name. */
function resolved(
  { name, codes: listed = [], except, file, system }: Static<typeof codeSet>,
  path: string,
  load: LoadCodeSet | undefined,
): StudyCodeSet {
  demand(system === undefined || file !== undefined, `${path}.system`, 'is only for a file')
  if (file === undefined) return { name, codes: listed, ...(except && { except }) }
  if (load === undefined)
    throw invalid(`${path}.file`, 'is read only by `stele study`; list the members under codes')
  const loaded = namingFile(path, file, () => load(file, system))
  return { name, ...joinMembers({ codes: listed, except: except ?? [] }, loaded) }
}

/** Calls `read` for each code set file that the study file names. */
export function mapCodeSetFiles<T>(text: string, read: (file: string, system?: string) => T): T[] {
  return (readFields(text).codeSets ?? []).flatMap(({ file, system }, at) =>
    file === undefined ? [] : [namingFile(`codeSets.${at}`, file, () => read(file, system))],
  )
}

function namingFile<T>(path: string, file: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw invalid(`${path} (${file}):`, error.message)
  }
}

export function demandLength(text: string): void {
  const limit = STUDY_FILE_CHARACTERS_MAX
  demand(text.length <= limit, 'the file', `may have at most ${limit} characters`)
}

/** Checks the form of each field, but not whether the fields fit together. */
export function readFields(text: string): Written {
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

function checkColumn(written: Written['columns'][number], path: string, stepsMax: number): void {
  const { name: _name, kind, ...fields } = written
  const { needs = [], takes = [] } = FIELDS[kind]
  const allowed = [...needs, ...takes]
  for (const field of needs) demand(field in fields, `${path}.${field}`, `is needed for ${kind}`)
  for (const field of Object.keys(fields))
    demand(allowed.includes(field), `${path}.${field}`, `has no meaning for ${kind}`)

  const each = written as unknown as StudyColumn
  if ('entries' in each)
    demand(each.entries?.events !== undefined, `${path}.entries.events`, 'is needed')
  if (each.kind === 'region') checkLabels(each.values, OTHER, `${path}.values`)
  if (each.kind === 'variant') {
    const rule = 'must have the form ASSEMBLY:CHROM:POS:REF:ALT, such as GRCh38:17:43071077:T:C'
    demand(parseVariant(each.variant) !== undefined, `${path}.variant`, rule)
  }
  if (each.kind === 'category') {
    const names = each.categories.map(({ name }) => name)
    checkLabels(names, NO_CATEGORY, `${path}.categories`)
  }
  if (each.kind === 'days') {
    const {
      step,
      window: { from = 1, to },
    } = each
    demand(to >= Math.max(from, 1), `${path}.window.to`, 'must be the last day of follow-up')
    demand(from >= 0, `${path}.window.from`, 'must not lie before the index event')
    const isWhole = Number.isInteger(step) && step > 0 && to % step === 0
    demand(isWhole, `${path}.step`, 'must be a number of days that divides window.to')
    demand(to / step <= stepsMax, path, `may have at most ${stepsMax} steps`)
  }
  if (each.kind !== 'measurement') return
  const { min, max, step, unit } = each
  demand(isPlain(unit), `${path}.unit`, 'must be plain text')
  demand(step > 0 && min < max, path, 'needs a step above 0, and min below max')
  demand(placesOf(each) <= 6, path, 'may have at most six decimal places')
  const steps = (max - min) / step
  demand(Math.abs(steps - Math.round(steps)) < 1e-6, path, 'needs whole steps from min to max')
  demand(steps <= stepsMax, path, `may have at most ${stepsMax} steps`)
}

function checkLabels(labels: readonly string[], reserved: string, path: string): void {
  const folded = [...labels, reserved, '*'].map((label) => label.trim().toLowerCase())
  demand(isDistinct(folded), path, `must differ from each other, and from "${reserved}" and "*"`)
  demand(labels.every(isPlain) && !folded.includes(''), path, 'must be plain text')
}

const combinations = (columns: readonly StudyColumn[]): number =>
  columns.reduce((product, each) => product * valueCount(each), 1)

function checkTable({ columns, sites }: Study): void {
  demand(columns.some(isQuasiIdentifier), 'columns', 'need one of the kinds age, sex and region')
  const total = combinations(columns.filter((each) => !isQuasiIdentifier(each)))
  const rule = `have ${total} combinations of values, and several sites can count ${COMBINATIONS_MAX}; use fewer columns or larger steps`
  demand(sites.length === 1 || total <= COMBINATIONS_MAX, 'columns', rule)
}

function checkSeries(
  { columns, cohort, reward }: Study,
  series: NonNullable<Study['series']>,
): void {
  const { axes, cells } = QUERY_LIMITS
  demand(reward === undefined, 'reward', 'is only for a table, not for a series')
  demand(isDay(series.start), 'series.start', 'is not a day in the form YYYY-MM-DD')
  demand(series.epsilon <= series.budget, 'series.budget', 'must be at least epsilon')
  demand(cohort.index === undefined, 'cohort.index', 'is only for a table, not for a series')
  demand(cohort.has.length > 0, 'cohort.has', 'must say which records make a case')
  demand(columns.length <= axes, 'columns', `may be at most ${axes} in a series`)
  demand(
    !columns.some(({ kind }) => kind === 'measurement' || kind === 'variant'),
    'columns',
    'of a series cannot be measurements or variants',
  )
  demand(combinations(columns) <= cells, 'columns', `may have at most ${cells} combinations`)
}
