/** Fetches many people's directives and changes of keys in a few requests, before each is judged. */
import { directiveCounts, directiveLists, directives } from '../../contracts/consent/directives.ts'
import { keyChanges } from '../../contracts/guardians/tables.ts'
import { merges } from '../../contracts/identity/merges/tables.ts'
import type { RemoteState } from '../remote-state.ts'

export async function prefetchDirectives(
  state: RemoteState,
  people: readonly { readonly account: Uint8Array }[],
): Promise<void> {
  await state.prefetch(
    people.flatMap(({ account }) =>
      [directiveCounts, keyChanges, merges].map((table) => table.keyOf(account)),
    ),
  )
  const places = await state.read((reader) =>
    people.flatMap(({ account }) =>
      Array.from(
        { length: reader.get(directiveCounts, account) ?? 0 },
        (_, at) => [account, at] as const,
      ),
    ),
  )
  await state.prefetch(places.map((place) => directiveLists.keyOf(...place)))
  const ids = await state.read((reader) =>
    places.map((place) => reader.get(directiveLists, ...place)!),
  )
  await state.prefetch(ids.map((id) => directives.keyOf(id)))
}
