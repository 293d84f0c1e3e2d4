/** What every converter from another clinical format to FHIR R4 returns, and how large it may be. */
import { SteleError } from '../primitives/error.ts'
import type { Sender } from './senders.ts'

export interface Conversion {
  /** A FHIR collection Bundle of one patient, as JSON. */
  readonly bundle: Uint8Array
  /** Names of the segments, fields or sections that were not mapped, with counts; never values. */
  readonly unmapped: readonly string[]
  readonly warnings: readonly string[]
  readonly sender: Sender
  /** MSH-9, such as `ADT` and `A08`. A document has the type `CDA` and an empty event. */
  readonly type: string
  readonly event: string
  /** False if nothing but the patient was mapped, so that the content is only in the original. */
  readonly isCharted: boolean
}

export interface ConvertOptions {
  /** The id of the gateway's client that delivered the input. */
  readonly client?: string | undefined
  /** Nothing will be stored, so a processing id that is not accepted gives only a warning. */
  readonly isCheck?: boolean | undefined
}

/** Counts characters that a conversion makes, and throws once there are too many. */
export type Spend = (length: number) => void

const MIB = 1024 * 1024

/** One long value may be copied into many resources, so limits on the input do not bound the output. */
export function createBudget(inputBytes: number, code: string): Spend {
  const outputLengthMax = Math.min(8 * MIB + 64 * inputBytes, 128 * MIB)
  let spent = 0
  return (length) => {
    if ((spent += length) <= outputLengthMax) return
    const message = 'the input converts to more FHIR than the limit for its size'
    throw new SteleError({ code, message, details: { outputLengthMax } })
  }
}
