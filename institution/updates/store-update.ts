/** Stores one converted message or document in its patient's chart. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { planImport } from '../../interop/fhir/plan.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { toHex } from '../../primitives/bytes.ts'
import { withAnswers } from '../answers.ts'
import { importFhir } from '../fhir-import.ts'
import type { Institution } from '../institution.ts'
import { IMPORTER } from '../record-lookup.ts'

export interface UpdateOptions {
  readonly labeller: Labeller
  readonly by: Authorship
  readonly lock?: <T>(accounts: string[], run: () => Promise<T>) => Promise<T>
}

export interface StoredUpdate {
  readonly stored: number
  readonly refused: number
  readonly warnings: readonly string[]
  readonly isResend: boolean
}

export async function storeUpdate(
  institution: Institution,
  subject: Uint8Array,
  { bundle, warnings }: Conversion,
  { labeller, by, lock = (_accounts, run) => run() }: UpdateOptions,
): Promise<StoredUpdate> {
  const open = async function* (): AsyncGenerator<Uint8Array> {
    yield bundle
  }
  const files = [{ name: 'the message', inFolder: false, open }]
  const plan = await planImport(files, { labeller, spool: memorySpool() })
  let stored = 0
  const options = { subject, source: IMPORTER, flush: false, by, onStored: () => stored++ }
  const { refused } = await lock([toHex(subject)], () =>
    importFhir(withAnswers(institution), plan, options),
  )
  return { stored, refused, warnings, isResend: stored + refused === 0 }
}
