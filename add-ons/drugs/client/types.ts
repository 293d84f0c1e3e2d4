/** What a gateway's methods for drug tracing return, and which staff may call them. */
import type { Role } from '../../../primitives/calls/attributes.ts'

const ORDER: readonly Role[] = ['pharmacist', 'administrator']
const DISPENSE: readonly Role[] = [...ORDER, 'physician', 'nurse']
const RECALL: readonly Role[] = [...ORDER, 'physician', 'researcher']

/** `handle` is to capture, receive, unpack, verify, trace and count. `dispense` also names patients. */
export const DRUG_ROLES = {
  handle: [...DISPENSE, 'researcher', 'technician', 'clerk'] as readonly Role[],
  dispense: DISPENSE,
  recall: RECALL,
  order: ORDER,
} as const

export const hasDrugRole = (task: keyof typeof DRUG_ROLES, role: Role | undefined): boolean =>
  role !== undefined && DRUG_ROLES[task].includes(role)

export type Verdict =
  | 'genuine'
  | 'unknown'
  | 'duplicate'
  | 'already dispensed'
  | 'expired'
  | 'recalled'

export interface Verification {
  readonly verdict: Verdict
  /** Why a code is unknown or a duplicate. */
  readonly reason?:
    | 'no serial'
    | 'no separator'
    | 'other lot'
    | 'other expiry'
    | 'reported'
    | 'destroyed'
    | 'elsewhere'
  /** Null if the manufacturer has given none, or cannot be reached. */
  readonly name: string | null
  /** YYYY-MM-DD. */
  readonly expiry: string | null
  /** It was outside the product's temperature range. */
  readonly isFlagged: boolean
  /** The pharmacy handed it to the patient who asks. */
  readonly isYours: boolean
  /** A partner has reported a copy of the code. For the pack's holder, that is only a warning. */
  readonly isReported?: boolean
}

export interface Dispensed extends Pick<Verification, 'isReported'> {
  /** False if the patient had the pack already. */
  readonly isNew: boolean
}

export type ScanStep = 'receive' | 'unpack' | 'dispense'

/**
 * Whether an item's place and state allow a step. `done`: the step is recorded already. `gone`: the
 * item is dispensed, destroyed or unknown. `packed`: its container must take the step first.
 */
export type Readiness =
  | 'ready'
  | 'done'
  | 'gone'
  | 'elsewhere'
  | 'sent away'
  | 'not received'
  | 'packed'
  | 'single pack'
  | 'container'
  | 'no pharmacy'

/** The packs of one lot. The texts are null while the manufacturer cannot be reached. */
export interface PackLine {
  readonly gtin: string
  readonly name: string | null
  readonly lot: string | null
  /** YYYY-MM-DD. */
  readonly expiry: string
  readonly count: number
  readonly fault: 'recalled' | 'expired' | null
}

/** A step needs the verdict `genuine` and the readiness `ready`. */
export interface Inspection extends Verification {
  readonly readiness: Readiness
  readonly isContainer: boolean
  /** The pack itself, or all packs in the container. Empty if another institution has it. */
  readonly packs: readonly PackLine[]
  readonly recalls: readonly RecallNotice[]
}

export interface Handled {
  /** False if the step was recorded already. */
  readonly isNew: boolean
  /** The gateway ran out of time in a large container. The same call goes on from there. */
  readonly isUnfinished: boolean
}

export interface DrugPatient {
  readonly account: string
  readonly name: string
  readonly birthDate: string
  /** Her record numbers. */
  readonly numbers: readonly string[]
  readonly deceased: boolean
}

export interface TracedEvent {
  /** The CBV event hash. */
  readonly id: string
  readonly step: string
  readonly timeMs: number
  /** 0 for the item's own event, 1 for its container's, and so on. */
  readonly depth: number
  /** `withheld`: the asker is no party. `unavailable`: the sender did not produce the event. */
  readonly access: 'read' | 'withheld' | 'unavailable'
  /** The sender first. Absent if withheld. */
  readonly parties?: readonly number[]
  readonly site?: string
  /** The EPCIS event as JSON text, checked against its hash. */
  readonly epcis?: string
}

export interface Trace {
  readonly state: 'held' | 'shipped' | 'dispensed' | 'destroyed'
  readonly units: number
  readonly flaggedUnits: number
  /** Oldest first. */
  readonly events: readonly TracedEvent[]
}

export interface Captured {
  /** Events that this call recorded, and events that the ledger had already. */
  readonly recorded: number
  readonly known: number
  /** Events that are no step of drug tracing. Positions count from 1. */
  readonly skipped: readonly { readonly event: number; readonly reason: string }[]
  /** The gateway ran out of time. The same call goes on from there. */
  readonly isUnfinished: boolean
}

export interface RecallNotice {
  readonly gtin: string
  /** The texts are null while the gateway that has them cannot be reached. */
  readonly name: string | null
  readonly lot: string | null
  readonly reason: string | null
  readonly timeMs: number
}

export interface Recall extends RecallNotice {
  /** All holders for the manufacturer and regulators. For others, only themselves. */
  readonly holders: readonly {
    readonly member: number
    readonly held: number
    readonly outgoing: number
    readonly incoming: number
  }[]
  /** The institution's own patients who got the lot. Only for staff who may dispense. */
  readonly patients?: readonly {
    readonly account: string
    readonly name: string | null
    readonly identifiers: readonly string[]
  }[]
}

export interface OwnRecall extends RecallNotice {
  readonly serial: string
  readonly dispensedMs: number
}

export interface StockLine {
  /** A GLN. Null for events that named no site. */
  readonly site: string | null
  readonly gtin: string
  readonly name: string | null
  readonly usable: number
  /** Recalled or expired. */
  readonly blocked: number
  readonly level: number | null
  readonly mustReorder: boolean
}

export interface DrugOrder {
  readonly state: 'open' | 'paid' | 'refunded'
  readonly buyer: number
  readonly seller: number
  readonly gtin: string
  readonly quantity: number
  readonly received: number
  /** Units that arrived flagged, recalled or expired. */
  readonly spoiled: number
  readonly amount: number
  readonly untilMs: number
}
