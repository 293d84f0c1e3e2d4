/** Bounds on an untrusted document. */
import { SteleError } from '../../primitives/error.ts'

export const CCDA_LIMITS = {
  documentBytesMax: 32 * 1024 * 1024,
  depthMax: 128,
  elementCountMax: 1_000_000,
  statementCountMax: 100_000,
  resourceCountMax: 50_000,
  /** Many entries may quote the same narrative, so the output can outgrow the input. */
  textLengthMax: 32 * 1024 * 1024,
} as const

export function checkLimit(limit: keyof typeof CCDA_LIMITS, count: number): void {
  if (count <= CCDA_LIMITS[limit]) return
  throw new SteleError({
    code: 'CCDA_TOO_LARGE',
    message: `the CDA document exceeds the limit ${limit} (${CCDA_LIMITS[limit]})`,
    details: { [limit]: CCDA_LIMITS[limit] },
  })
}
