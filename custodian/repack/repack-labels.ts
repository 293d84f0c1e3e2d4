/**
 * Labels and describes the decrypted format 1 records of one patient as entries of packs.
 *
 * An entry's `kinds` say which kinds of label were looked for, so that a missing tag of another
 * kind is not taken to mean that it does not apply.
 */
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { BUNDLE_LIMITS, readBundle } from '../../interop/fhir/bundle.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import { asObject } from '../../interop/fhir/json.ts'
import { joinCodings } from '../../interop/fhir/medication.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { highest } from '../../interop/labels/verdict.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { LABEL_KINDS, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode } from '../../primitives/error.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import {
  resourceEntry,
  taggerOf,
  typeAndCodes,
  type EntryContent,
} from '../../institution/charts/resource-entry.ts'

/** The kinds of label that a resource gets. Format 1 does not keep the name of the source system. */
const FHIR_KINDS = LABEL_KINDS.filter((kind) => kind !== 'source')
/** A resource that was labelled on its own may lack the topic of something that it cites. */
const KINDS_WITHOUT_TOPIC = FHIR_KINDS.filter((kind) => kind !== 'topic')
const FILE_KINDS: readonly LabelKind[] = ['type', 'code']

/** A record with one content section. Its labels are those on the ledger, padding included. */
export type OpenedRecord = Pick<
  EntryInput,
  'record' | 'class' | 'confidentiality' | 'tags' | 'descriptor' | 'content'
>

export interface Relabelled extends EntryContent {
  readonly kinds: readonly LabelKind[]
}

/**
 * Computes each record's entry. It keeps its class and tags, and its level never falls. FHIR resources
 * are labelled together, as in an import. Any other content keeps its descriptor.
 */
export function labelRecords(
  records: readonly OpenedRecord[],
  tags: TagDictionary,
  labeller: Labeller,
): Relabelled[] {
  const texts = new Map<OpenedRecord, string>()
  for (const record of records) {
    const text = resourceText(record)
    if (text !== undefined) texts.set(record, text)
  }
  const labelledByRecord = readResources(texts, labeller)
  const citedUuids = new Set(
    [...texts.values()].flatMap((text) => text.match(/urn:uuid:[\w-]+/g) ?? []),
  )
  const labelling = {
    tagOf: taggerOf(tags),
    resolve: resolverOf([...labelledByRecord.values()].map(({ resource }) => resource)),
  }

  return records.map((oldRecord) => {
    const padding = new Set(tags.padding(oldRecord.record).map(toHex))
    const unpaddedTags = oldRecord.tags.filter((tag) => !padding.has(toHex(tag)))
    const { resourceType, codes } = parseDescriptor(oldRecord.descriptor)
    const labelled = labelledByRecord.get(oldRecord)
    // Content that is no readable FHIR resource gets only the type and codes of its descriptor.
    if (labelled === undefined) {
      const { record: _record, ...rest } = oldRecord
      const typeAndCodeLabels = resourceType === undefined ? [] : typeAndCodes(resourceType, codes)
      return {
        ...rest,
        summary: false,
        internal: false,
        tags: [...unpaddedTags, ...typeAndCodeLabels.map(labelling.tagOf)],
        kinds: FILE_KINDS,
      }
    }
    const { resource, kinds } = labelled
    // Format 1 lost the `fullUrl`. Where others cite the resource by its id as a UUID, that was it.
    const uuid = `urn:uuid:${resource.id}`
    const entry = resourceEntry(
      {
        ...resource,
        reference: citedUuids.has(uuid) ? uuid : resource.reference,
        codes: joinCodings(codes, resource.codes),
        class: oldRecord.class,
        confidentiality: highest(oldRecord.confidentiality, resource.confidentiality),
        bytes: oldRecord.content as Uint8Array,
      },
      labelling,
    )
    return { ...entry, tags: [...unpaddedTags, ...entry.tags], kinds }
  })
}

/** The content, if it is one FHIR resource of the type that its descriptor names. */
function resourceText({ content, descriptor }: OpenedRecord): string | undefined {
  const { resourceType } = parseDescriptor(descriptor)
  if (!(content instanceof Uint8Array) || resourceType === undefined) return undefined
  if (resourceType === 'Bundle' || resourceType === 'OperationOutcome') return undefined
  const text = new TextDecoder().decode(content)
  try {
    return asObject(JSON.parse(text))?.['resourceType'] === resourceType ? text : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

interface LabelledResource {
  readonly resource: FhirResource
  readonly kinds: readonly LabelKind[]
}

/**
 * Labels the resources as one Bundle. If that fails, it leaves out those that an import would
 * refuse, such as a resource of FHIR R5.
 */
function readResources(
  texts: ReadonlyMap<OpenedRecord, string>,
  labeller: Labeller,
): Map<OpenedRecord, LabelledResource> {
  /** Labels these records together. Undefined if the FHIR reader refuses the Bundle. */
  const labelAsBundle = (
    records: readonly OpenedRecord[],
    kinds: readonly LabelKind[],
  ): [OpenedRecord, LabelledResource][] | undefined => {
    const entries = records.map((each) => `{"resource":${texts.get(each)}}`)
    const bundle = utf8Bytes(
      `{"resourceType":"Bundle","type":"collection","entry":[${entries.join()}]}`,
    )
    try {
      // Its warnings are about files, and the operator saw them at the import.
      const resources = readBundle(bundle, BUNDLE_LIMITS, () => {}, labeller)
      return resources.map((resource) => [records[resource.entry]!, { resource, kinds }])
    } catch (error) {
      if (errorCode(error)?.startsWith('FHIR_') === true) return undefined
      throw error
    }
  }
  const allRecords = [...texts.keys()]
  const together = labelAsBundle(allRecords, FHIR_KINDS)
  if (together !== undefined) return new Map(together)
  const readableAlone = new Map(
    allRecords.flatMap((each) => labelAsBundle([each], KINDS_WITHOUT_TOPIC) ?? []),
  )
  // If even the readable ones fail together, each keeps the labels that it got alone.
  const readableTogether = labelAsBundle([...readableAlone.keys()], FHIR_KINDS)
  return new Map(readableTogether ?? readableAlone)
}
