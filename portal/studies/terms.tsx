/** A study's terms in words. */
import type { JSX } from 'preact'
import type { Study, StudyColumn, StudyCriterion } from 'stele/portal'
import { usePlaces } from '../sharing/sharer.ts'
import { text } from '../text/studies.ts'
import { Card, Facts } from '../ui/page.tsx'
import { wordFor } from './presets.ts'

const words = text.terms

function criterionText({ codes, since, until }: StudyCriterion): string {
  const names = new Set(codes.map((code) => wordFor(code) ?? code.replace('|', ' ')))
  const parts = [
    [...names].join(words.or),
    since && words.since(since),
    until && words.until(until),
  ]
  return parts.filter(Boolean).join(' ')
}

function columnText(column: StudyColumn): string {
  switch (column.kind) {
    case 'age':
    case 'sex':
      return words[column.kind]
    case 'region':
      return words.region(column.values.join(', '))
    case 'presence':
      return words.presence(criterionText(column))
    case 'variant':
      return words.presence(words.variant(column.variant))
    case 'category':
      return column.categories.map(criterionText).join(words.or)
    case 'measurement':
      return words.measurement(criterionText(column), column.unit)
  }
}

export function Terms({ study }: { readonly study: Study }): JSX.Element {
  const places = usePlaces()
  const { cohort, privacy, series, columns } = study
  const patients = [
    words.everyone,
    cohort.ageMin !== undefined && words.ageMin(cohort.ageMin),
    cohort.ageMax !== undefined && words.ageMax(cohort.ageMax),
    cohort.sex,
    ...cohort.has.map((each) => words.has(criterionText(each))),
    ...cohort.lacks.map((each) => words.lacks(criterionText(each))),
  ]
  const protection = [
    series ? words.weekly(series.start, series.epsilon, series.budget) : words.groups(privacy.k),
    privacy.l !== undefined && words.diverse(privacy.l),
    words.levels[privacy.confidentiality],
  ]
  return (
    <Card title={words.title}>
      <Facts
        items={[
          [words.description, study.description],
          [words.purpose, words.purposes[study.purpose]],
          [words.sites, places(study.sites)],
          [words.cohort, patients.filter(Boolean).join(', ')],
          [words.columns, columns.map(columnText).join('; ') || text.status.allCases],
          [words.privacy, protection.filter(Boolean).join(', ')],
          ...(study.reward ? [[words.reward, words.coins(study.reward.coins)] as const] : []),
        ]}
      />
    </Card>
  )
}
