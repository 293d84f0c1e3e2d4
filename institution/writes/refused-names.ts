/**
 * Tells whether a reference to a missing record names something that the patient forbids
 * collecting. The reference's display must then go, since it would reveal that record.
 *
 * The custodian remembers verdicts, each of which is a level under a name. A refused record leaves
 * one under the hash of each of its names, with the qualifier `refused`. No resource cites those,
 * so they change no level. A limit is one of the patient's rules against collection.
 */
import { hashName, QUALIFIER } from '../../custodian-api/labels/names.ts'
import type { RememberedVerdict } from '../../custodian-api/patients/patient-file.ts'
import { identifierName, referenceNames } from '../../interop/fhir/citations.ts'
import { coarseClass } from '../../interop/fhir/classes.ts'
import type { NamedReference } from '../../interop/fhir/displays.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { localName } from '../../interop/fhir/references.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { LABEL_KINDS, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { instanceOf, typeAndCodes } from '../charts/resource-entry.ts'
import type { Institution } from '../core/institution.ts'
import { retry } from '../core/retry.ts'
import { citableNames } from '../links/input-links.ts'
import { taggerFor, type Rules } from './collection.ts'

type Parts = Pick<Institution, 'client' | 'custodian'>

interface LimitedChart extends Pick<RecordScope, 'subject' | 'tags'> {
  readonly rules: Rules
  /** The accounts that are merged with it. */
  readonly others: readonly Uint8Array[]
}

/**
 * Picks the references to missing records whose displays must go. A limit by a kind of label
 * outside `kinds` counts as met.
 */
export type FindRefused = (
  missing: readonly NamedReference[],
  kinds?: readonly LabelKind[],
) => Promise<ReadonlySet<NamedReference>>

const loadLabeller = memoize<void, Promise<Labeller>>(async () =>
  (await import('../../interop/labels/labeller.ts')).createLabeller(),
)

const hashAsRefusedNames = (names: readonly string[]): string[] =>
  [...new Set(names)]
    .filter((name) => name !== '' && !QUALIFIER.test(name))
    .map((name) => hashName(`refused ${name}`))

/** Has the custodian remember, as hashes, the names of resources that were not collected. */
export async function noteRefused(
  { client, custodian }: Parts,
  subject: Uint8Array,
  resources: readonly PlannedResource[],
): Promise<void> {
  if (resources.length === 0) return
  const names = resources.flatMap((each) => [
    localName(each.reference),
    ...citableNames(each),
    ...each.citedAs,
    ...(each.alsoCitedAs ?? []),
  ])
  const verdicts = hashAsRefusedNames(names).map((name): RememberedVerdict => ({
    name,
    confidentiality: 'N',
    sensitivities: [],
  }))
  const labels = { verdicts, resources: [] }
  await retry(client, () => custodian.addLabels({ subject, labels, isPreview: false }))
}

/**
 * Finds the references whose names `noteRefused` has noted. It asks the custodian what a resource
 * would inherit if it cited those verdicts.
 */
async function findRecordedRefusals(
  { client, custodian }: Parts,
  subject: Uint8Array,
  missing: readonly NamedReference[],
): Promise<NamedReference[]> {
  // Each probe is named by its position in `missing`, by which the answer leads back to it.
  const resources = missing.map(({ reference, identifier, type }, at) => {
    const byIdentifier = identifier ? [identifierName(type, identifier)] : []
    const cites = hashAsRefusedNames([
      localName(reference),
      ...referenceNames(reference),
      ...byIdentifier,
    ])
    return { source: '', name: `${at}`, citedAs: [], cites, storedAt: null, keys: [] }
  })
  const asked = { subject, labels: { verdicts: [], resources }, isPreview: true }
  const { inherited } = await retry(client, () => custodian.addLabels(asked))
  return inherited.map(({ resource }) => missing[Number(resource.name)]!)
}

/**
 * Makes a chart's `FindRefused`. A reference counts if its record was refused, or if its type, id
 * or words meet a limit.
 */
export function refusedFinder(parts: Parts, chart: LimitedChart): FindRefused {
  return async (missing, kinds = LABEL_KINDS) => {
    if (chart.rules.length === 0 || missing.length === 0) return new Set()
    const accounts = [chart.subject, ...chart.others]
    const noted = await Promise.all(
      accounts.map((each) => findRecordedRefusals(parts, each, missing)),
    )
    const refused = new Set(noted.flat())
    const labeller = await loadLabeller()
    for (const { owner, isRefused } of chart.rules) {
      const tagOf = await taggerFor(parts, chart, owner)
      for (const named of missing) {
        const { type, reference, display: text } = named
        // The display is judged as if it were the text of a diagnosis, to find its topics.
        const { confidentiality, sensitivities } = labeller.judge('Condition', { code: { text } })
        const meanings = type ? [...typeAndCodes(type, [])] : []
        if (reference) meanings.push(instanceOf(localName(reference)))
        const tags = [...meanings, ...topicFacets(sensitivities)].map(tagOf)
        const labels = { class: coarseClass(type ?? '', {}), confidentiality, tags }
        if (isRefused(labels, kinds)) refused.add(named)
      }
    }
    return refused
  }
}
