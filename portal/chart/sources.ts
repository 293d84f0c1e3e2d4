/** Gives hospitals the names that people know. The SDK has the ledger's, such as `city-hospital`. */
import type { ChartSource } from 'stele'
import type { Network } from '../app/network.ts'

export function withPlaceNames<T extends { readonly source: ChartSource }>(
  { settings }: Network,
  list: readonly T[],
): T[] {
  const places = [...settings.institutions, ...(settings.departed ?? [])]
  return list.map((each) => {
    const known = places.find(({ member }) => member === each.source.member)
    return known ? { ...each, source: { member: known.member, name: known.name } } : each
  })
}
