/** Derives a study's data set. Every site derives it again, and compares it with the ledger. */
import type { Study } from '../client/study-types.ts'
import { hierarchyFromPaths } from '../../../contracts/anonymization/kernel/index.ts'
import type { AttributeDefinition } from '../../../contracts/anonymization/kernel/index.ts'
import { levelMember, type LabelledDefinition } from '../../../contracts/anonymization/level.ts'
import { fromHex, toHex, u32Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { OVERLAP_PRICE, PPM, type DatasetTerms } from '../../../primitives/calls/anonymization.ts'
import { hash } from '../../../primitives/hash.ts'
import { termsOf } from '../../../datasets/federated/steps.ts'
import { isQuasiIdentifier, pathsOf, valuesOf } from './columns.ts'

/** What the researcher's institution sends to the sites. Ids are in hex. */
export interface Offer {
  readonly salt: string
  readonly owner: number
  readonly requester: string
  /** The study as JSON. */
  readonly text: string
}

/** The id of the data set. It binds the cohort and the wording to the ledger without showing them. */
export const studyId = ({ salt, owner, requester, text }: Offer): string =>
  toHex(hash('study', fromHex(salt), u32Bytes(owner), fromHex(requester), utf8Bytes(text)))

/** In a series, whether the row is a case of that week. No column of a study can have this name. */
export const CASE_COLUMN = '_case'
/** The share of rows that l-diversity may leave out. */
const SUPPRESSION_LIMIT = '0.2'

export function definitionOf(study: Study): LabelledDefinition {
  const { columns, privacy, sites, series } = study
  const attributes = columns.map((column): AttributeDefinition => {
    const base = { name: column.name, type: 'categorical' } as const
    // A model publishes no column, so its values need no list.
    if (study.model !== undefined) return { ...base, role: 'sensitive' }
    if (!isQuasiIdentifier(column)) return { ...base, role: 'sensitive', order: valuesOf(column) }
    const hierarchy = hierarchyFromPaths(column.name, pathsOf(column))
    return { ...base, role: 'quasi-identifier', hierarchy }
  })
  if (series !== undefined)
    attributes.push({ name: CASE_COLUMN, type: 'categorical', role: 'sensitive' })
  const diversity = attributes
    .filter(({ role }) => role === 'sensitive')
    .map(({ name }) => ({ attribute: name, kind: 'distinct' as const, l: String(privacy.l) }))
  return {
    ...levelMember(privacy.confidentiality),
    attributes,
    policy: {
      k: privacy.k,
      ...(privacy.l !== undefined && { diversity, suppressionLimit: SUPPRESSION_LIMIT }),
    },
    algorithm:
      sites.length > 1
        ? { name: 'joint', siteFloor: privacy.siteFloor }
        : { name: 'mondrian', mode: 'hierarchy' },
    missing: { markers: [], treatment: 'refuse' },
  }
}

export const millionths = (epsilon: number): number => Math.round(epsilon * PPM)

/** No row leaves its site: several compute the table jointly, and a single one by itself. */
export function studyTerms(study: Study, owner: number): DatasetTerms {
  const { sites, series, privacy, purpose } = study
  return termsOf(definitionOf(study), {
    contributorsMin: sites.length,
    budget: series === undefined ? privacy.overlaps * OVERLAP_PRICE : millionths(series.budget),
    purposes: [purpose],
    recipients: [owner],
    invited: [...sites],
    mode: sites.length > 1 ? 'joint' : 'owner',
    openings: 0,
  })
}
