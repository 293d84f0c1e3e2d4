/** What importers and the custodian tell each other about labels. */
import { array, boolean, fixedBytes, optional, struct, text, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { labelsSchema, PATIENT_FILE_BYTES_MAX, resourceSchema } from '../patients/patient-file.ts'

// The size of a message is the only limit.
const unbounded = { max: PATIENT_FILE_BYTES_MAX }
const subject = fixedBytes(32)

/** Resources that cite something closed, each with the level that this asks for, from `packLevel`. */
const inherited = array(struct({ resource: resourceSchema, level: u32 }), unbounded)
export type Inherited = Infer<typeof inherited>[number]

/** Before a write. In a preview the custodian remembers nothing. */
export const addLabels = struct({ subject, labels: labelsSchema, isPreview: boolean })
export type AddLabels = Infer<typeof addLabels>

export const labelsAdded = struct({
  /** Among the write's resources, under any name. */
  inherited,
  /** The resources that it names by record id, and that were stored under their sender's id. */
  named: array(resourceSchema, unbounded),
})
export type LabelsAdded = Infer<typeof labelsAdded>

/** For labels that came with a pack's keys. */
export const writeKept = struct({
  added: labelsAdded,
  /** No record needs a higher level, and no backup is due once memos hold these labels. */
  isSettled: boolean,
})
export type WriteKept = Infer<typeof writeKept>

/** The accounts of one merged patient. */
export const shareLabels = struct({ accounts: array(subject, { max: 32 }) })

/** After a write is committed. */
export const finishLabels = struct({
  subject,
  /** What the memos of the stored entries hold. */
  packed: labelsSchema,
  /** The write's other resources. Null asks about every resource of the account. */
  others: optional(array(struct({ source: text(unbounded), name: text(unbounded) }), unbounded)),
  /** The writer will not flush the index. */
  indexSoon: boolean,
})
export type FinishLabels = Infer<typeof finishLabels>

export const labelsFinished = struct({
  /** Among the write's resources, and those that no importer has settled at their level. */
  inherited,
  /** A recovery would bring back all that the custodian knows about the account. */
  isBackedUp: boolean,
})
export type LabelsFinished = Infer<typeof labelsFinished>

/** These records have at least these levels on the ledger. */
export const settleLabels = struct({ subject, inherited })

/** Asks which levels the records of an erased account pass on under these names. */
export const erasedLevels = struct({ account: subject, names: array(text(unbounded), unbounded) })
/** One for each name, from `packLevel`. */
export const packedLevels = array(u32, unbounded)
