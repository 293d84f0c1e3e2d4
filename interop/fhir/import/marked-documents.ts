/** Finds the FHIR documents among an import's resources, and deals with their own markings. */
import {
  hasInlineLabel,
  markingWarning,
  statesOnly,
  withoutMarking,
  type BoilerplateLevel,
} from '../../labels/document-marking.ts'
import type { Labeller } from '../../labels/labeller.ts'
import { parseWithDecimals } from '../decimals.ts'
import type { JsonObject } from '../json.ts'
import { judgeBundle } from './describe.ts'
import { placeOf, type RawResource } from './source.ts'
import type { Warn } from './warnings.ts'

/** Lists the entries of each bundle that starts with a Composition, and is no list of requests. */
const documentsAmong = (resources: readonly RawResource[]): RawResource[][] =>
  [...Map.groupBy(resources, ({ bundle }) => bundle).values()].filter(([first]) => {
    const { bundle, resourceType } = first!
    const isRequest = bundle?.type === 'transaction' || bundle?.type === 'batch'
    return bundle !== undefined && !isRequest && resourceType === 'Composition'
  })

/**
 * Takes a boilerplate level out of each document's Bundle and Composition. Its entries keep their own
 * labels. A document whose sections have labels keeps its marking, since nothing else would close
 * the entries of those sections.
 */
export function withoutBoilerplate(
  resources: readonly RawResource[],
  level: BoilerplateLevel | undefined,
): readonly RawResource[] {
  if (level === undefined) return resources
  const replacements = new Map<RawResource, RawResource>()
  for (const entries of documentsAmong(resources)) {
    const composition = entries[0]!
    if (hasInlineLabel(composition.json['section'])) continue
    const security = composition.bundle!.security.filter((each) => !statesOnly(each, level))
    const bundle = { ...composition.bundle, security }
    for (const each of entries) replacements.set(each, { ...each, bundle })
    replacements.set(composition, { ...unmarked(composition, level), bundle })
  }
  return resources.map((each) => replacements.get(each) ?? each)
}

function unmarked(composition: RawResource, level: BoilerplateLevel): RawResource {
  const json = withoutMarking(composition.json, level)
  if (json === composition.json) return composition
  const exact = parseWithDecimals(new TextDecoder().decode(composition.bytes)) as JsonObject
  return { ...composition, json, bytes: Buffer.from(JSON.stringify(withoutMarking(exact, level))) }
}

/** Warns of each document whose marking all its entries inherit. */
export function warnOfMarkedDocuments(
  resources: readonly RawResource[],
  labeller: Labeller,
  warn: Warn,
): void {
  for (const entries of documentsAmong(resources)) {
    const level = judgeBundle(entries, labeller)?.confidentiality ?? 'N'
    const message = markingWarning(level, 'entries')
    if (message !== undefined) warn({ kind: 'marking', message, ...placeOf(entries[0]!) })
  }
}
