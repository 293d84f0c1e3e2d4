// Checks the weights and limits of a definition, and that a release keeps the limits.
import type { Finding } from '../finding.ts'
import type { AttributeDefinition, DatasetDefinition } from '../definition.ts'
import { toRational } from '../arithmetic/rational.ts'
import { refuse } from '../refuse.ts'
import type { Release } from '../release.ts'
import type { Measured } from '../yardstick.ts'
import { hasLimit, widthUnits } from './limits.ts'

export const WEIGHT_MAX = 100
const LEVEL_MAX = 63

export const hasSettings = (attribute: AttributeDefinition): boolean =>
  attribute.weight !== undefined || hasLimit(attribute)

const isWhole = (value: number, least: number, most: number): boolean =>
  Number.isSafeInteger(value) && value >= least && value <= most

export function checkSettings({ attributes, algorithm }: DatasetDefinition): void {
  for (const attribute of attributes.filter(hasSettings)) {
    const { name: column, role, type, hierarchy, weight, maxLevel, maxWidth } = attribute
    const demand = (holds: boolean, rule: string): void => {
      if (!holds) refuse('ANONYMIZATION_POLICY_INVALID', { column, rule })
    }
    demand(algorithm.name === 'local', 'weights and limits need the algorithm local')
    demand(role === 'quasi-identifier', 'weights and limits are for quasi-identifiers')
    demand(
      isWhole(weight ?? 1, 1, WEIGHT_MAX),
      `a weight is a whole number from 1 to ${WEIGHT_MAX}`,
    )
    if (maxLevel !== undefined) {
      demand(hierarchy !== undefined, 'a highest level needs a hierarchy')
      demand(
        isWhole(maxLevel, 0, LEVEL_MAX),
        `the highest level is a whole number from 0, or from the coded level, to ${LEVEL_MAX}`,
      )
    }
    if (maxWidth === undefined) continue
    demand(
      type !== 'categorical' && hierarchy === undefined,
      'a widest range is for numbers and dates that are published as ranges; set a highest level instead',
    )
    demand(toRational(maxWidth, 'maxWidth').num >= 0n, 'the widest range is not negative')
  }
}

/** `measured[q]` holds the measured values of quasi-identifier `q`. */
export function limitFindings(
  { quasi }: Release,
  { attributes }: DatasetDefinition,
  measured: readonly (readonly Measured[])[],
): Finding[] {
  return quasi.flatMap(({ name: column, scale }, q): Finding[] => {
    const { maxLevel, maxWidth } = attributes.find(({ name }) => name === column)!
    const widest = maxWidth === undefined ? Infinity : widthUnits(maxWidth, scale)
    const rule = measured[q]!.some(({ level }) => level > (maxLevel ?? Infinity))
      ? 'maxLevel'
      : measured[q]!.some(({ width }) => width > widest) && 'maxWidth'
    return rule === false ? [] : [{ code: 'RELEASE_LIMIT', rule, column }]
  })
}
