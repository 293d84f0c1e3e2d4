/** The files of a chart's records. */
import {
  attachmentsIn,
  binaryAt,
  filesIn,
  textOf,
  type AttachedFile,
  type Item,
} from 'stele/summary'

export function filesOf(item: Item): AttachedFile[] {
  const { json, resource } = item
  if (json === undefined) return resource.bytes ? [{ bytes: resource.bytes }] : []
  return filesIn(json, (reference) => item.resolve(reference)?.json)
}

/** A Binary opens inside the record that cites it, which gives it a name, a date and a status. */
export function withoutCitedFiles(items: readonly Item[]): readonly Item[] {
  const isBinary = ({ json }: Item): boolean => json?.['resourceType'] === 'Binary'
  if (!items.some(isBinary)) return items
  const citedBy = (item: Item): unknown[] =>
    attachmentsIn(item.json).map(({ url, data }) => !data && binaryAt(textOf(url), item.resolve))
  const cited = new Set(items.flatMap(citedBy))
  return items.filter((item) => !(isBinary(item) && cited.has(item)))
}
