import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DOCUMENT_LIMITS } from '../../contracts/anonymization/release-format.ts'
import { compareBytes, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { takeLock } from '../../host/lock.ts'
import { replaceFile } from '../../host/durable-file.ts'
import { diskError, isMissing } from '../../storage/disk.ts'

const { rowsMax: max, bytesMax: maxBytes } = DOCUMENT_LIMITS
const companionsSchema = array(struct({ floor: u32, accounts: array(fixedBytes(32), { max }) }), { max })
/**
 * Groups of persons who were selected together, or left out together, every time so far; `floor` is the largest `siteFloor` of the data sets concerned. One list for all of them: the same members get
 * their rows, and columns that two have in common can be subtracted as well.
 */
export type Companions = Infer<typeof companionsSchema>

/**
 * Whom to select of those who consent. Their accounts and their rows are handed out apart, but again for every request: of one person who has joined or left since, two requests show both by subtraction. So persons
 * who were selected together stay together, or part as groups of at least `floor`: where fewer withdraw, others of their group stand aside with them, for good; newcomers wait until they are as many.
 * The same persons again give the same selection, so that an attempt that failed costs nothing.
 */
export function selectCompanions(consenting: readonly Uint8Array[], before: Companions, floor: number): { readonly selected: ReadonlySet<string>; readonly companions: Companions } {
  const willing = new Set(consenting.map(toHex))
  const selected = new Set<string>()
  const companions: Companions = []
  for (const group of before) {
    const least = Math.max(floor, group.floor)
    const here = group.accounts.filter((account) => willing.delete(toHex(account)))
    const gone = group.accounts.length - here.length
    // Accounts are hashes, so that their order tells nothing of who stands aside.
    const taken = here.slice(gone === 0 ? 0 : Math.max(0, least - gone)).map(toHex)
    if (taken.length < least) {
      companions.push(group)
      continue
    }
    for (const account of taken) selected.add(account)
    const parts = [true, false].map((isSelected) => ({ floor: least, accounts: group.accounts.filter((account) => selected.has(toHex(account)) === isSelected) }))
    companions.push(...parts.filter(({ accounts }) => accounts.length > 0))
  }
  const newcomers = consenting.filter((account) => willing.has(toHex(account))).sort(compareBytes)
  if (newcomers.length >= floor) {
    for (const account of newcomers) selected.add(toHex(account))
    companions.push({ floor, accounts: newcomers })
  }
  return { selected, companions }
}

/** To be asked before anything is remembered or committed to: groups part for good, and nobody selects twice for a request. Throws `DATASET_MANY_ASIDE`. */
export function demandFewAside(selected: number, consenting: number, percentMax: number): void {
  const aside = consenting - selected
  if (aside * 100 > percentMax * consenting) throw new SteleError({ code: 'DATASET_MANY_ASIDE', message: 'too many consenting people would be excluded, because comparison with earlier selections would reveal them', details: { aside, consenting, percentMax } })
}

/** What the institution remembers of its selections, in its custodian's folder; one process at a time. Throws `LEDGER_LOCKED`, `VAULT_*`, `CODEC_*`. */
export async function openCompanions(dataDir: string): Promise<{ readonly before: Companions; save(companions: Companions): Promise<void>; close(): Promise<void> }> {
  const directory = join(dataDir, 'selections')
  const path = join(directory, 'companions')
  const failed = (error: unknown): never => { throw diskError(error, 'remember who was selected') }
  await mkdir(directory, { recursive: true, mode: 0o700 }).catch(failed)
  const close = await takeLock(join(directory, 'lock'))
  try {
    const bytes = await readFile(path).catch((error: unknown) => (isMissing(error) ? undefined : failed(error)))
    return { before: bytes === undefined ? [] : decode(companionsSchema, new Uint8Array(bytes), { maxBytes }), save: (companions) => replaceFile(path, `${path}.new`, encode(companionsSchema, companions)).catch(failed), close }
  } catch (error) {
    await close()
    throw error
  }
}
