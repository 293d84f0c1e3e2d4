/** A criterion or a column as it is typed, and its form in a study file. */
import type { StudyEvent } from 'stele/portal'

export const GROUPS = ['any', 'all', 'none'] as const
type Group = (typeof GROUPS)[number]

export const isGroup = (kind: string): kind is Group => GROUPS.some((group) => group === kind)

/** It keeps the fields of every kind, so that trying another kind loses nothing. */
export interface CriterionDraft {
  readonly event: StudyEvent | Group
  readonly members: readonly CriterionDraft[]
  readonly codeSet: string
  readonly codes: string
  readonly since: string
  readonly until: string
  readonly from: string
  readonly to: string
  readonly anchor: 'start' | 'end'
  readonly when: '' | 'starts' | 'overlaps' | 'current'
  readonly atLeast: string
  readonly atMost: string
  readonly pick: 'first' | 'last'
}

export interface ColumnDraft extends CriterionDraft {
  readonly name: string
  readonly kind: 'presence' | 'measurement' | 'days'
  readonly unit: string
  readonly min: string
  readonly max: string
  readonly step: string
  readonly censor: 'last-contact' | 'end-of-follow-up'
}

export const emptyCriterion = (): CriterionDraft => ({
  event: 'diagnosis',
  members: [],
  codeSet: '',
  codes: '',
  since: '',
  until: '',
  from: '',
  to: '',
  anchor: 'start',
  when: '',
  atLeast: '',
  atMost: '',
  pick: 'first',
})

export const emptyColumn = (): ColumnDraft => ({
  ...emptyCriterion(),
  name: '',
  kind: 'presence',
  pick: 'last',
  unit: '',
  min: '',
  max: '',
  step: '',
  censor: 'last-contact',
})

export const typedCodes = (codes: string): string[] => codes.split(/[\s,;]+/).filter(Boolean)

/** Anything but a plain number stays text, so that the gateway refuses it and names the field. */
export function numberOf(typed: string): number | string | undefined {
  const plain = typed.trim().replace('−', '-')
  return /^-?(?:\d+|\d*\.\d+)$/.test(plain) ? Number(plain) : plain || undefined
}

/** Fields that are undefined drop out of the JSON. */
function eventsOf({ event, codes, codeSet, since, until }: CriterionDraft): object {
  const coded = event !== 'death' && { codes: typedCodes(codes), codeSet: codeSet || undefined }
  return { event, ...coded, since: since || undefined, until: until || undefined }
}

function windowOf(draft: CriterionDraft): object | undefined {
  const from = numberOf(draft.from)
  const to = numberOf(draft.to)
  const anchor = draft.anchor === 'end' ? draft.anchor : undefined
  return (from ?? to ?? anchor) === undefined ? undefined : { from, to, anchor }
}

export const indexOf = (draft: CriterionDraft): object => ({ ...eventsOf(draft), pick: draft.pick })

export function criterionOf(draft: CriterionDraft): object {
  if (isGroup(draft.event)) return { [draft.event]: draft.members.map(criterionOf) }
  return {
    ...eventsOf(draft),
    window: windowOf(draft),
    when: draft.when || undefined,
    atLeast: numberOf(draft.atLeast),
    atMost: numberOf(draft.atMost),
  }
}

export function columnOf(draft: ColumnDraft): { name: string; kind: string } {
  const { kind, pick, censor } = draft
  const named = { name: draft.name.trim(), kind }
  if (kind === 'presence') return { ...named, ...criterionOf(draft) }
  const stepped = { ...named, window: windowOf(draft), step: numberOf(draft.step) }
  const own =
    kind === 'days'
      ? { ...eventsOf(draft), censor }
      : {
          ...eventsOf({ ...draft, event: 'result' }),
          pick,
          unit: draft.unit.trim() || undefined,
          min: numberOf(draft.min),
          max: numberOf(draft.max),
        }
  return { ...stepped, ...own }
}
