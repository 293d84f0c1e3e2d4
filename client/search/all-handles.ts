/** Reads every page of a search by identifier. */
import type { FailedHospital, OpenedSearch, SearchFault, SearchHandle } from './types.ts'

export async function allHandles(
  opened: OpenedSearch,
): Promise<{ handles: SearchHandle[]; failed: FailedHospital[]; faults: SearchFault[] }> {
  const pages = [await opened.page()]
  for (let { next } = pages[0]!; next !== null; { next } = pages.at(-1)!)
    pages.push(await opened.page({ after: next }))
  const distinct = <T>(list: readonly T[]): T[] => [
    ...new Map(list.map((each) => [JSON.stringify(each), each])).values(),
  ]
  return {
    handles: pages.flatMap(({ handles }) => handles),
    failed: distinct(pages.flatMap(({ failed }) => failed)),
    faults: distinct(pages.flatMap(({ faults }) => faults)),
  }
}
