/** Finds what may surprise the patient about a new consent: refusals that override it, and older records. */
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import type { RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { conditionsOf } from '../../primitives/calls/directives/directives.ts'
import type { DirectiveTerms, Rule } from '../../primitives/calls/directives/directives.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { encodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { StoredConsent } from './stored.ts'

export interface Override {
  readonly directive: StoredConsent
  /** `all`: the new consent opens nothing. `part`: the refusal wins where the two overlap. */
  readonly extent: 'all' | 'part'
}

/** One entry for each class, level and type that the rule covers. Its other labels are unknown. */
function samplesOf({ labels, filters }: Rule): Labelled[] {
  const some = <T>(list: readonly T[] | undefined, all: readonly T[]): readonly T[] =>
    list?.length ? list : all
  const classes = some(filters.find((each) => each.classes.length > 0)?.classes, COARSE_CLASSES)
  const types = filters.find(({ kinds }) => kinds.join() === 'type')?.tags
  return some(labels?.levels, CONFIDENTIALITIES).flatMap((confidentiality) =>
    classes.flatMap((coarse) => {
      const flags = [
        encodeFlags({ class: coarse, confidentiality, summary: false, internal: false }),
      ]
      return (types?.map((tag) => [tag]) ?? [[]]).map((tags) => ({
        labels: {
          kinds: types ? ['type' as const] : [],
          tags,
          keys: [],
          flags,
          indexes: [[...tags.keys()]],
        },
        at: 0,
      }))
    }),
  )
}

/** The directives among `others` that refuse `requester` something that the permit `root` allows. */
export function overridesOf(
  root: Rule,
  requester: RuleUse['requester'],
  others: readonly StoredConsent[],
  nowMs: number,
): Override[] {
  const timeMs = root.from > nowMs ? root.from : BigInt(nowMs)
  const purposes = root.purposes.length > 0 ? root.purposes : ['TREAT' as const]
  const actions = root.actions.length > 0 ? root.actions : ['read' as const]
  const samples = samplesOf(root)
  return others.flatMap((directive): Override[] => {
    if (directive.status !== 'active') return []
    const matchers = purposes.flatMap((purpose) =>
      actions.map((action) => {
        const use = { timeMs, action, purpose, requester, localPurpose: null, declared: false }
        return directiveMatcher([directive.terms], { ...use, scope: 'all' })
      }),
    )
    if (matchers.every(({ overall }) => overall[0]!.effect === 'deny'))
      return [{ directive, extent: 'all' }]
    const overlaps = matchers.some((matcher) =>
      samples.some((entry) => matcher.rulingsOn(entry)[0]!.effect === 'deny'),
    )
    return overlaps ? [{ directive, extent: 'part' }] : []
  })
}

/** Whether the terms close, or fail to open, records that have only a type and codes as labels. */
export function needsNewerLabels({ active, rules }: DirectiveTerms): boolean {
  const isForReading = ({ actions }: Rule): boolean => actions.join() !== 'collect'
  return (
    active &&
    isForReading(rules[0]!) &&
    rules.filter(isForReading).some((rule) => {
      const enough = rule.effect === 'deny' ? ['type'] : ['type', 'code']
      return conditionsOf(rule).some(({ kinds }) => kinds.some((kind) => !enough.includes(kind)))
    })
  )
}
