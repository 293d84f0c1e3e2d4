/** Judges how sensitive one FHIR resource is on its own. References are the caller's matter. */
import { asObject, type JsonObject } from '../fhir/json.ts'
import { createCodeFinder } from './codes.ts'
import { DIRECTORY_TYPES } from './elements.ts'
import type { LabelLists } from './lists.ts'
import { ResourceScan, type FollowAttachment, type Judges } from './resource-scan.ts'
import { SenderLabels } from './sender-labels.ts'
import { Findings, type Confidentiality, type Verdict } from './verdict.ts'
import { createWordFinder } from './words.ts'

export type { FollowAttachment } from './resource-scan.ts'

export interface LabellerOptions {
  /** No resource is judged lower than this. */
  readonly minimum?: Confidentiality | undefined
  /** The level of an attachment that cannot be read. The default is R. */
  readonly unreadable?: Confidentiality | undefined
  /** The institution's list files, each from `parseLabelLists`. */
  readonly lists?: readonly LabelLists[] | undefined
}

export interface Labeller {
  /** The highest of the default (N; U for directories), the minimum, and all that the resource shows. */
  judge(resourceType: string, resource: JsonObject, follow?: FollowAttachment): Verdict
  /** Only the resource's own security labels, U if it has none. For a Bundle, or a Patient whose label holds for the chart. */
  judgeLabels(resource: JsonObject): Verdict
  /** The verdict on an attachment whose content is not in the import. */
  judgeMissingAttachment(path: string): Verdict
}

const madeFrom = new WeakMap<Labeller, LabellerOptions>()

/** What makes the same labeller in another process. Undefined for one that a program wrote itself. */
export const optionsOf = (labeller: Labeller): LabellerOptions | undefined => madeFrom.get(labeller)

export function createLabeller({
  minimum,
  unreadable = 'R',
  lists = [],
}: LabellerOptions = {}): Labeller {
  const findWords = createWordFinder(lists.flatMap(({ words }) => words))
  const findCode = createCodeFinder(lists.flatMap(({ codes }) => codes))
  const labels = new SenderLabels(
    lists.flatMap((list) => list.labels),
    findWords,
  )
  const judges: Judges = { findCode, findWords, labels, unreadable }
  const labeller: Labeller = {
    judge(resourceType, resource, follow) {
      const findings = new Findings(DIRECTORY_TYPES.has(resourceType) ? 'U' : 'N')
      if (minimum !== undefined) findings.add('minimum', '', minimum, { level: minimum })
      new ResourceScan(judges, findings, follow).run(resourceType, resource)
      return findings.toVerdict()
    },
    judgeLabels({ meta, securityLabel, confidentiality }) {
      const findings = new Findings('U')
      const { security, tag } = asObject(meta) ?? {}
      new ResourceScan(judges, findings).run(
        'Bundle',
        { meta: { security, tag }, securityLabel, confidentiality },
        true,
      )
      return findings.toVerdict()
    },
    judgeMissingAttachment(path) {
      const findings = new Findings('U')
      new ResourceScan(judges, findings).addUnreadable('external-attachment', path, '')
      return findings.toVerdict()
    },
  }
  madeFrom.set(labeller, { minimum, unreadable, lists })
  return labeller
}
