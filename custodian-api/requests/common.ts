/** The schemas and policies that the rows of several subjects share. */
import { fixedBytes, struct } from '../../primitives/codec.ts'

/** The policy of a request that names an account, but stores no new data about its patient. */
export const NO_NEW_DATA = { servesErased: true, needsBackup: false } as const

export const id = fixedBytes(32)
export const oneAccount = struct({ subject: id })
export const bySubject = (subject: Uint8Array): { subject: Uint8Array } => ({ subject })
