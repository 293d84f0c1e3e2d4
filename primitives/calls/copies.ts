/** The local purposes that mark a chart request as a copy or a printout for the patient. */
import { equalBytes } from '../bytes.ts'
import { localPurposeId } from './directives/directives.ts'

const SYSTEM = 'urn:stele:purpose'

/** Only `records` opens any. The others put a printout of her trail or her card into the trail. */
export const COPY_PURPOSES = {
  records: { system: SYSTEM, code: 'copy' },
  trail: { system: SYSTEM, code: 'copy-trail' },
  card: { system: SYSTEM, code: 'copy-card' },
} as const
export type CopyKind = keyof typeof COPY_PURPOSES

export const copyPurposeId = (kind: CopyKind): Uint8Array =>
  localPurposeId(SYSTEM, COPY_PURPOSES[kind].code)

/** What a request with this local purpose copies, if anything. */
export function copyKindOf(localPurpose: Uint8Array | null | undefined): CopyKind | undefined {
  if (!localPurpose) return undefined
  const kinds = Object.keys(COPY_PURPOSES) as CopyKind[]
  return kinds.find((kind) => equalBytes(copyPurposeId(kind), localPurpose))
}
