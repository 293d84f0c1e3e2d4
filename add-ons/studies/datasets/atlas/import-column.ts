/** Adds an ATLAS cohort definition to a study file, as the column of an outcome or a covariate. */
import { isSeq, parseDocument, type Document, type Node } from 'yaml'
import type { Study } from '../../client/study-types.ts'
import { demand } from '../check-criteria.ts'
import { demandLength, readFields, type LoadCodeSet } from '../study-file.ts'
import type { Cohort, NamedRule } from './cohort.ts'
import { plainLine } from './fields.ts'
import { atLowestLevel, checked, DESCRIPTION, styled, YAML_STYLE } from './import.ts'
import { translate, type Expand } from './translate.ts'

const FOLLOW_UP_DAYS = 365

export interface WantedColumn {
  readonly name: string
  readonly role: 'outcome' | 'covariate'
  /** Default: `days` for an outcome, and `presence` for a covariate. */
  readonly kind?: 'days' | 'presence' | undefined
  readonly from?: number | undefined
  readonly to?: number | undefined
  readonly step?: number | undefined
}

interface Options {
  /** The text of the study file. Its model may already name the new column. */
  readonly into: string
  readonly column: WantedColumn
  readonly expand: Expand
  readonly load?: LoadCodeSet
}

export interface Extended {
  readonly study: Study
  /** The study file in its own format, with its comments. */
  readonly text: string
  readonly notes: readonly string[]
}

/** An outcome begins after the index event, and a covariate is under way up to it. */
function timeFields(wanted: WantedColumn, hasIndex: boolean): object {
  const { role, kind = role === 'outcome' ? 'days' : 'presence', from, to } = wanted
  const step = wanted.step ?? (kind === 'days' ? 1 : undefined)
  if (!hasIndex) {
    const isEver = kind === 'presence' && (from ?? to) === undefined
    demand(isEver, 'cohort.index', "is needed, because the column's days count from it")
    return { kind, step }
  }
  return role === 'outcome'
    ? { kind, step, window: { from: from ?? 1, to: to ?? FOLLOW_UP_DAYS } }
    : { kind, step, window: { from, to: to ?? 0 }, when: 'overlaps' }
}

function entriesOf({ index: { pick, ...events }, has, lacks, exit }: Cohort): object {
  const rules = (list: readonly NamedRule[]): object[] | undefined =>
    list.length > 0 ? list.map(({ rule }) => rule) : undefined
  return { pick, events, has: rules(has), lacks: rules(lacks), exit }
}

function append(document: Document, key: string, node: Node): void {
  const list = document.get(key)
  if (!isSeq(list)) return document.set(key, document.createNode([node]))
  list.flow = false
  list.add(node)
}

/** Throws `STUDY_INVALID`, also if the study would break a rule with the new column. */
export async function importColumn(
  definition: string,
  { into, column, expand, load }: Options,
): Promise<Extended> {
  const before = readFields(into)
  const { name, role } = column
  demand(
    before.columns.every((each) => each.name !== name),
    'the study',
    `has a column ${name} already`,
  )
  const times = timeFields(column, before.cohort.index !== undefined)
  const takenNames = (before.codeSets ?? []).map((set) => set.name)
  const translation = await translate(definition, expand, { isColumn: true, takenNames })
  const { title, cohort, codeSets } = translation

  const document = parseDocument(into)
  const node = styled({ name, ...times, entries: entriesOf(cohort) }, 'entries', cohort)
  append(document, 'columns', node)
  for (const set of codeSets) append(document, 'codeSets', document.createNode(set))
  // The researcher's own description may be in any language, so only a generated one is extended.
  if (before.description.startsWith(DESCRIPTION))
    document.set('description', `${before.description} It also asks about "${title || name}".`)
  const { study, notes: levelNotes } = atLowestLevel(checked(document.toJS(), load))
  const { confidentiality } = study.privacy
  if (confidentiality !== before.privacy.confidentiality) {
    if (!document.get('privacy')) document.set('privacy', document.createNode({}))
    document.setIn(['privacy', 'confidentiality'], confidentiality)
  }

  const entersOnce = cohort.index['pick'] !== 'every' || cohort.exit === undefined
  const once =
    'As in ATLAS, a patient enters this definition only once. One who entered before the window cannot have the outcome.'
  const notes = [
    ...translation.notes,
    ...(role === 'outcome' && entersOnce ? [once] : []),
    ...levelNotes,
  ].map((note) => plainLine(note, Infinity))
  node.commentBefore = [title, ...notes]
    .filter(Boolean)
    .map((line) => ` ${line}`)
    .join('\n')
  const isJson = /^\s*\{\s*"/.test(into)
  const text = isJson
    ? `${JSON.stringify(document, undefined, 1)}\n`
    : document.toString({ ...YAML_STYLE, indentSeq: !/^- /m.test(into) })
  // The notes and the indentation count towards the limit too.
  demandLength(text)
  return { study, text, notes }
}
