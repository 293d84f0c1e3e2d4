/** Turns the answers of the form into a study file. */
import type { Study, StudyCodeSet } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { text as terms } from '../../../portal/text/add-ons/study-terms.ts'
import { columnOf, criterionOf, indexOf } from './criterion-draft.ts'
import type { ColumnDraft, CriterionDraft } from './criterion-draft.ts'
import { emptyModel, loadModel, writeModel } from './model-draft.ts'
import type { ModelColumn, ModelDraft } from './model-draft.ts'
import { CONDITIONS, MEASUREMENT_NAMES, MEASUREMENTS, type Condition } from './presets.ts'

export interface StudyDraft {
  readonly kind: 'table' | 'series' | 'model'
  /** The loaded file. The form adds to its rules, and passes on each field that it cannot edit. */
  readonly imported: Study | undefined
  readonly model: ModelDraft
  readonly title: string
  readonly description: string
  readonly sites: readonly number[]
  /** A patient needs any one of them. */
  readonly conditions: readonly Condition[]
  readonly ageMin: string
  /** `age`, `sex`, and names of measurements and of imported columns. */
  readonly columns: readonly string[]
  readonly regions: string
  /** These five are not for a series. */
  readonly codeSets: readonly StudyCodeSet[]
  readonly index: CriterionDraft | undefined
  readonly has: readonly CriterionDraft[]
  readonly lacks: readonly CriterionDraft[]
  readonly moreColumns: readonly ColumnDraft[]
  readonly k: string
  readonly start: string
  readonly weeks: string
  readonly epsilon: string
}

export const emptyDraft = (): StudyDraft => ({
  kind: 'table',
  imported: undefined,
  model: emptyModel(),
  title: '',
  description: '',
  sites: [],
  conditions: [],
  ageMin: '',
  columns: ['age', 'sex'],
  regions: '',
  codeSets: [],
  index: undefined,
  has: [],
  lacks: [],
  moreColumns: [],
  k: '5',
  start: new Date().toISOString().slice(0, 10),
  weeks: '12',
  epsilon: '1',
})

export function draftOf(imported: Study): StudyDraft {
  const { title, description, sites, cohort, columns, privacy, series, model } = imported
  return {
    ...emptyDraft(),
    ...(series && { kind: 'series' }),
    ...(model && { kind: 'model', model: loadModel(model) }),
    imported,
    title,
    description,
    sites,
    ageMin: String(cohort.ageMin ?? ''),
    columns: columns.map(({ name }) => name),
    k: String(privacy.k),
  }
}

/** The name for the command line. A title without Latin letters gets a number. */
function nameOf(title: string): string {
  const words = title
    .normalize('NFKD')
    .toLowerCase()
    .match(/[a-z][a-z0-9]*/g)
  const number = [...title].reduce((sum, each) => (sum * 31 + each.codePointAt(0)!) % 1e6, 0)
  return words?.join('-').slice(0, 48) ?? `study-${number}`
}

export function columnsOf(draft: StudyDraft): ModelColumn[] {
  const { kind, regions, conditions, moreColumns, imported } = draft
  const kept = imported?.columns.filter(({ name }) => draft.columns.includes(name)) ?? []
  // An imported column takes the place of the form's own column of that name.
  const columns = draft.columns.filter((name) => !kept.some((each) => each.name === name))
  const values = regions.split(',').flatMap((each) => each.trim() || [])
  const known = [
    ...kept,
    ...['age', 'sex']
      .filter((name) => columns.includes(name))
      .map((name) => ({ name, kind: name })),
    ...(values.length > 0 ? [{ name: 'region', kind: 'region', values }] : []),
  ]
  if (kind === 'series') {
    const categories = conditions.map((name) => ({
      name: terms.conditions[name],
      codes: CONDITIONS[name],
    }))
    const condition = { name: 'condition', kind: 'category', categories }
    return categories.length > 1 ? [condition, ...known] : known
  }
  const measured = MEASUREMENT_NAMES.filter((name) => columns.includes(name))
  return [
    ...known,
    ...measured.map((name) => ({ name, kind: 'measurement', ...MEASUREMENTS[name] })),
    ...moreColumns.map(columnOf),
  ]
}

/** The study file. Fields that are undefined drop out of the JSON. */
export function studyTextOf(draft: StudyDraft): string {
  const { kind, title, description, sites, conditions, ageMin, k, start, imported } = draft
  const { codeSets, index, has, lacks } = kind === 'series' ? emptyDraft() : draft
  const codes = conditions.flatMap((name) => CONDITIONS[name])
  const epsilon = Number(draft.epsilon.replace(',', '.'))
  const budget = Number((epsilon * Number(draft.weeks)).toFixed(6))
  const study = {
    ...imported,
    name: imported?.title === title ? imported.name : nameOf(title),
    title,
    description,
    sites,
    codeSets: codeSets.length > 0 ? codeSets : undefined,
    cohort: {
      ...imported?.cohort,
      ageMin: ageMin === '' ? undefined : Number(ageMin),
      ...(index && { index: indexOf(index) }),
      // The typed criteria come first, so that they keep the form's numbers.
      has: [
        ...has.map(criterionOf),
        ...(codes.length > 0 ? [{ codes }] : []),
        ...(imported?.cohort.has ?? []),
      ],
      ...(lacks.length > 0 && {
        lacks: [...lacks.map(criterionOf), ...(imported?.cohort.lacks ?? [])],
      }),
    },
    columns: columnsOf(draft),
    privacy: { ...imported?.privacy, k: Number(k) },
    model: kind === 'model' ? writeModel(columnsOf(draft), draft.model) : undefined,
    ...(kind === 'series' &&
      !imported && { purpose: 'PUBHLTH', series: { start, epsilon, budget } }),
  }
  // An imported column that is left out takes its code sets with it.
  const rules = JSON.stringify([study.cohort, study.columns])
  const used = imported?.codeSets?.filter(({ name }) => rules.includes(`"codeSet":"${name}"`)) ?? []
  return JSON.stringify({ ...study, ...(used.length > 0 && { codeSets: [...codeSets, ...used] }) })
}

const PLACE =
  /\b(?:cohort\.(index|has|lacks)|(columns|codeSets)\.(\d+))((?:(?:\.(?:any|all|none))?\.\d+)*)(?:\.(?=[a-z]))?/g

const ANALYSIS_PLACE = /\bmodel\.sensitivity\.(\d+)(?:\.where\.(\d+))?(?:\.(?=[a-z]))?/g

function renameAnalysis(place: string, analysis: string, rule: string | undefined): string {
  const words = text.modelForm
  const names = [`${words.sensitivity.one} ${Number(analysis) + 1}`]
  if (rule !== undefined) names.push(`${words.rule} ${Number(rule) + 1}`)
  return `${names.join(', ')}${place.endsWith('.') ? ': ' : ''}`
}

/** Replaces places in the study file, such as `cohort.has.0.any.1`, by the form's `Criterion 1.2`. */
export function withFormNames(message: string, draft: StudyDraft): string {
  if (draft.kind === 'series') return message
  const words = text.builder
  const rename = (
    place: string,
    part?: 'index' | 'has' | 'lacks',
    list?: string,
    at?: string,
    members = '',
  ): string => {
    const numbers = members
      .match(/\d+/g)
      ?.map((each) => Number(each) + 1)
      .join('.')
    const named = (list === 'columns' ? columnsOf(draft) : draft.codeSets)[Number(at)]?.name
    const names = {
      index: words.index,
      has: words.has.one,
      lacks: words.lacks.one,
      columns: named ? words.column(named) : words.columns.one,
      codeSets: words.codeSet,
    }
    const name = names[part ?? (list as 'columns' | 'codeSets')]
    return `${[name, numbers].filter(Boolean).join(' ')}${place.endsWith('.') ? ': ' : ''}`
  }
  return message.replaceAll(PLACE, rename).replaceAll(ANALYSIS_PLACE, renameAnalysis)
}

/** A name that a study file allows, and that no other code set has. */
export function codeSetName(fileName: string, others: readonly StudyCodeSet[]): string {
  const words = fileName.replace(/\.\w+$/, '').match(/[A-Za-z0-9]+/g) ?? []
  const base = words
    .join('-')
    .replace(/^(?![A-Za-z])/, 'set-')
    .slice(0, 36)
  let name = base
  for (let number = 2; others.some((each) => each.name === name); number++)
    name = `${base}-${number}`
  return name
}
