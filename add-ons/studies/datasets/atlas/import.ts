/** Turns an ATLAS cohort definition into a study file that has passed every check of a study. */
import { Document, isScalar, visit, type Node } from 'yaml'
import type { Study } from '../../client/study-types.ts'
import { createLabeller } from '../../../../interop/labels/labeller.ts'
import { SteleError } from '../../../../primitives/error.ts'
import { demandLevelFits } from '../level.ts'
import { parseStudy, type LoadCodeSet } from '../study-file.ts'
import { unreadWarnings } from '../unread.ts'
import type { Cohort } from './cohort.ts'
import { plainLine } from './fields.ts'
import { refused, translate, type Expand } from './translate.ts'

export const DESCRIPTION = 'The age and sex of the patients who meet the cohort definition'
export const YAML_STYLE = { lineWidth: 100, indentSeq: false }

export interface Imported {
  readonly study: Study
  /** The same study, with the notes and the names of the inclusion rules as comments. */
  readonly yaml: string
  /** Where the study differs from ATLAS, or may miss records. */
  readonly notes: readonly string[]
}

export function checked(file: object, load?: LoadCodeSet): Study {
  try {
    return parseStudy(JSON.stringify(file), load)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw refused([
      { place: 'the translated study', reason: error.message.replace(' (line 1)', '') },
    ])
  }
}

/** The study at the lowest level at which it may run, with notes on what that level means. */
export function atLowestLevel(
  study: Study,
  notes: string[] = [],
): { study: Study; notes: string[] } {
  try {
    const unread = demandLevelFits(study, createLabeller())
    return { study, notes: [...notes, ...unreadWarnings(study, unread)] }
  } catch (error) {
    if (!(error instanceof SteleError) || study.privacy.confidentiality === 'V') throw error
    const confidentiality = study.privacy.confidentiality === 'N' ? 'R' : 'V'
    const note =
      `The study needs consents at level ${confidentiality}: ${error.message}. ` +
      'Patients with only the ordinary research consent are left out.'
    return atLowestLevel({ ...study, privacy: { ...study.privacy, confidentiality } }, [note])
  }
}

/** `value` has the cohort under `key`. The names of its rules become comments. */
export function styled(value: object, key: string, cohort: Cohort): Node {
  const document = new Document(value, { aliasDuplicateObjects: false })
  visit(document, {
    Map(_key, map) {
      map.flow = map.items.every((item) => isScalar(item.value))
    },
  })
  for (const list of ['has', 'lacks'] as const)
    for (const [at, { name }] of cohort[list].entries()) {
      const rule = document.getIn([key, list, at], true) as Node
      rule.commentBefore = name && ` ${name}`
    }
  return document.contents!
}

function yamlOf(file: object, cohort: Cohort, notes: readonly string[]): string {
  const document = new Document(styled(file, 'cohort', cohort))
  document.commentBefore = notes.map((note) => ` ${note}`).join('\n')
  return document.toString(YAML_STYLE)
}

/** Throws `STUDY_INVALID`, whose `details.refusals` has every reason with its place. */
export async function importDefinition(
  text: string,
  { name, sites, expand }: { name: string; sites: readonly number[]; expand: Expand },
): Promise<Imported> {
  const { title, cohort, codeSets, notes: differences } = await translate(text, expand)
  const head = {
    name,
    title: title || name,
    description: `${DESCRIPTION} "${title || name}".`,
    sites,
    cohort: {
      index: cohort.index,
      has: cohort.has.map(({ rule }) => rule),
      lacks: cohort.lacks.map(({ rule }) => rule),
    },
    columns: ['age', 'sex'].map((kind) => ({ name: kind, kind })),
  }
  const { study, notes: levelNotes } = atLowestLevel(checked({ ...head, codeSets }))
  const notes = [...differences, ...levelNotes].map((note) => plainLine(note, Infinity))
  const privacy = { confidentiality: study.privacy.confidentiality }
  return { study, yaml: yamlOf({ ...head, privacy, codeSets }, cohort, notes), notes }
}
