/** Saves the mapping that `stele deidentify` proposes, under a name that no file has. */
import { writeFile } from 'node:fs/promises'
import { join, parse } from 'node:path'
import { errorCode } from '../../primitives/error.ts'

export type SavedProposal =
  | { readonly kind: 'saved'; readonly path: string }
  | { readonly kind: 'failed'; readonly warning: string }

/**
 * Writes the mapping beside the table, or into the working directory if the table is `-`.
 * A failure is only a warning, because the table is already complete.
 */
export async function saveProposal(
  tablePath: string,
  yaml: string,
  kind: 'proposed' | 'answered' = 'proposed',
): Promise<SavedProposal> {
  const { dir, name } = parse(tablePath === '-' ? 'deidentified' : tablePath)
  for (let attempt = 1; ; attempt++) {
    const suffix = attempt === 1 ? '' : `-${attempt}`
    const path = join(dir, `${name}.${kind}${suffix}.yaml`)
    try {
      await writeFile(path, yaml, { flag: 'wx', mode: 0o600 })
      return { kind: 'saved', path }
    } catch (error) {
      const code = errorCode(error)
      if (code === undefined) throw error
      if (code === 'EEXIST') continue
      return {
        kind: 'failed',
        warning: `the ${kind} mapping cannot be written to ${path} (${code})`,
      }
    }
  }
}
