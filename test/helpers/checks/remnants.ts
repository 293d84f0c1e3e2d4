// Looks for replaced and deleted objects in a member's raw files, where no store would list them.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { objectsIn } from '../../vault/object-files.ts'
import { eventually } from '../dev.ts'

/** Notes the objects of `store`. The result counts those that went since, and are `left` in `folder`. */
export async function watchRemnants(store, folder) {
  // The owner may replace an object during the listing.
  const before = await eventually(() => objectsIn(store), Boolean)
  return async () => {
    const now = await objectsIn(store)
    const gone = before.filter(({ value }) => !now.some((each) => each.value.equals(value)))
    const files = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((each) => each.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name)))
    const isLeft = ({ value }) =>
      [value.subarray(0, 32), value.subarray(-32)].some(
        (part) => part.some(Boolean) && files.some((file) => file.includes(part)),
      )
    return { gone: gone.length, left: gone.filter(isLeft).length }
  }
}
