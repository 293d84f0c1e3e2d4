/** Turns the answers of the form into a study file. */
import type { StudyCodeSet } from 'stele/portal'
import { text } from '../text/studies.ts'
import { text as terms } from '../text/study-terms.ts'
import { columnOf, criterionOf, indexOf } from './criterion-draft.ts'
import type { ColumnDraft, CriterionDraft } from './criterion-draft.ts'
import { CONDITIONS, MEASUREMENT_NAMES, MEASUREMENTS, type Condition } from './presets.ts'

export interface StudyDraft {
  readonly kind: 'table' | 'series' | 'file'
  readonly file: File | undefined
  readonly title: string
  readonly description: string
  readonly sites: readonly number[]
  /** A patient needs any one of them. */
  readonly conditions: readonly Condition[]
  readonly ageMin: string
  /** `age`, `sex`, and names of measurements. */
  readonly columns: readonly string[]
  readonly regions: string
  /** These five are for a table only. */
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
  file: undefined,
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

/** The name for the command line. A title without Latin letters gets a number. */
function nameOf(title: string): string {
  const words = title
    .normalize('NFKD')
    .toLowerCase()
    .match(/[a-z][a-z0-9]*/g)
  const number = [...title].reduce((sum, each) => (sum * 31 + each.codePointAt(0)!) % 1e6, 0)
  return words?.join('-').slice(0, 48) ?? `study-${number}`
}

function columnsOf({
  kind,
  columns,
  regions,
  conditions,
  moreColumns,
}: StudyDraft): { name: string }[] {
  const values = regions.split(',').flatMap((each) => each.trim() || [])
  const known = [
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

/** What the researcher must still do. The gateway checks everything else. */
export function problemOf(draft: StudyDraft, charactersMax: number): string | undefined {
  const { kind, file, sites, conditions, columns, regions } = draft
  if (kind === 'file') {
    if (file === undefined) return text.form.fileMissing
    return file.size > charactersMax ? text.form.fileTooLarge : undefined
  }
  if (sites.length === 0) return text.form.sitesMissing
  if (kind === 'series') return conditions.length === 0 ? text.form.casesMissing : undefined
  const describesPerson =
    columns.includes('age') || columns.includes('sex') || /[^\s,]/.test(regions)
  if (!describesPerson) return text.form.columnsMissing
  return studyTextOf(draft).length > charactersMax ? text.form.fileTooLarge : undefined
}

/** The study file of a table or a series. */
export function studyTextOf(draft: StudyDraft): string {
  const { kind, title, description, sites, conditions, ageMin, k, start } = draft
  const { codeSets, index, has, lacks } = kind === 'table' ? draft : emptyDraft()
  const codes = conditions.flatMap((name) => CONDITIONS[name])
  const epsilon = Number(draft.epsilon.replace(',', '.'))
  const budget = Number((epsilon * Number(draft.weeks)).toFixed(6))
  return JSON.stringify({
    name: nameOf(title),
    title,
    description,
    sites,
    ...(codeSets.length > 0 && { codeSets }),
    cohort: {
      ...(ageMin !== '' && { ageMin: Number(ageMin) }),
      ...(index && { index: indexOf(index) }),
      // The ticked conditions come last, so that the other criteria keep the form's numbers.
      has: [...has.map(criterionOf), ...(codes.length > 0 ? [{ codes }] : [])],
      ...(lacks.length > 0 && { lacks: lacks.map(criterionOf) }),
    },
    columns: columnsOf(draft),
    privacy: { k: Number(k) },
    ...(kind === 'series' && { purpose: 'PUBHLTH', series: { start, epsilon, budget } }),
  })
}

const PLACE =
  /\b(?:cohort\.(index|has|lacks)|(columns|codeSets)\.(\d+))((?:(?:\.(?:any|all|none))?\.\d+)*)(?:\.(?=[a-z]))?/g

/** Replaces places in the study file, such as `cohort.has.0.any.1`, by the form's `Criterion 1.2`. */
export function withFormNames(message: string, draft: StudyDraft): string {
  if (draft.kind !== 'table') return message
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
  return message.replaceAll(PLACE, rename)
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
