/** A remembered verdict or resource, and its compact JSON form in logs and memos. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import { mergeResources, mergeVerdicts } from '../patients/patient-file.ts'
import type {
  RememberedLabels,
  RememberedResource,
  RememberedVerdict,
} from '../patients/patient-file.ts'
import { unpackLevel } from '../../interop/fhir/import/spread.ts'

export type Item = RememberedVerdict | RememberedResource

export type ItemJson =
  | [name: string, level: Confidentiality, sensitivities: string[]]
  | [
      name: string,
      storedAt: Confidentiality | null,
      source: string,
      citedAs: string[],
      cites: string[],
      keys: string[],
    ]

export const isResource = (item: Item): item is RememberedResource => 'source' in item

export const idOf = ({ name, source }: { name: string; source?: string }): string =>
  JSON.stringify(source === undefined ? name : [source, name])

export const itemsOf = ({ verdicts, resources }: RememberedLabels): Item[] => [
  ...verdicts,
  ...resources,
]

export const labelsOf = (items: readonly Item[]): RememberedLabels => ({
  verdicts: items.filter((item): item is RememberedVerdict => !isResource(item)),
  resources: items.filter(isResource),
})

/** `level` is from `packLevel`. */
export function verdictUnder(name: string, level: number): RememberedVerdict {
  const { confidentiality, sensitivities } = unpackLevel(level)
  return { name, confidentiality, sensitivities: [...sensitivities] }
}

export const toJson = (item: Item): ItemJson =>
  isResource(item)
    ? [item.name, item.storedAt, item.source, item.citedAs, item.cites, item.keys.map(toHex)]
    : [item.name, item.confidentiality, item.sensitivities]

export function fromJson(json: ItemJson): Item {
  if (json.length === 3) return { name: json[0], confidentiality: json[1], sensitivities: json[2] }
  const [name, storedAt, source, citedAs, cites, keys] = json
  return { source, name, citedAs, cites, storedAt, keys: keys.map((key) => fromHex(key)) }
}

export const textOf = (item: Item): string => JSON.stringify(toJson(item))

/** Both have the same id. */
export function mergeItems(known: Item | undefined, added: Item): Item {
  return isResource(added)
    ? mergeResources((known ?? added) as RememberedResource, added)
    : mergeVerdicts((known ?? added) as RememberedVerdict, added)
}

/** Whether `added` says nothing beyond `known`, which is a result of `mergeItems`. */
export const covers = (known: Item, added: Item): boolean =>
  textOf(mergeItems(known, added)) === textOf(known)
