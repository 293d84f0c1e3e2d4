/** Turns the answers of the form into a study file. */
import { text } from '../text/studies.ts'
import { UserError } from '../ui/states.tsx'
import { CONDITIONS, MEASUREMENT_NAMES, MEASUREMENTS, type Condition } from './presets.ts'

export interface Draft {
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
  readonly k: string
  readonly start: string
  readonly weeks: string
  readonly epsilon: string
}

export const emptyDraft = (): Draft => ({
  kind: 'table',
  file: undefined,
  title: '',
  description: '',
  sites: [],
  conditions: [],
  ageMin: '',
  columns: ['age', 'sex'],
  regions: '',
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

function columnsOf({ kind, columns, regions, conditions }: Draft): object[] {
  const values = regions.split(',').flatMap((each) => each.trim() || [])
  const known = [
    ...['age', 'sex']
      .filter((name) => columns.includes(name))
      .map((name) => ({ name, kind: name })),
    ...(values.length > 0 ? [{ name: 'region', kind: 'region', values }] : []),
  ]
  if (kind === 'series') {
    const categories = conditions.map((name) => ({
      name: text.conditions[name],
      codes: CONDITIONS[name],
    }))
    return categories.length > 1
      ? [{ name: 'condition', kind: 'category', categories }, ...known]
      : known
  }
  if (known.length === 0) throw new UserError(text.form.columnsMissing)
  const measured = MEASUREMENT_NAMES.filter((name) => columns.includes(name))
  return [
    ...known,
    ...measured.map((name) => ({ name, kind: 'measurement', ...MEASUREMENTS[name] })),
  ]
}

export async function studyFileOf(draft: Draft, charactersMax: number): Promise<string> {
  const { kind, file, title, description, sites, conditions, ageMin, k, start } = draft
  if (kind === 'file') {
    if (file === undefined) throw new UserError(text.form.fileMissing)
    if (file.size > charactersMax) throw new UserError(text.form.fileTooLarge)
    return file.text()
  }
  if (sites.length === 0) throw new UserError(text.form.sitesMissing)
  if (kind === 'series' && conditions.length === 0) throw new UserError(text.form.casesMissing)
  const codes = conditions.flatMap((name) => CONDITIONS[name])
  const epsilon = Number(draft.epsilon.replace(',', '.'))
  const budget = Number((epsilon * Number(draft.weeks)).toFixed(6))
  return JSON.stringify({
    name: nameOf(title),
    title,
    description,
    sites,
    cohort: {
      ...(ageMin !== '' && { ageMin: Number(ageMin) }),
      has: codes.length > 0 ? [{ codes }] : [],
    },
    columns: columnsOf(draft),
    privacy: { k: Number(k) },
    ...(kind === 'series' && { purpose: 'PUBHLTH', series: { start, epsilon, budget } }),
  })
}
