import { takesPart } from '../../contracts/index.ts'
import type { readerOf } from '../../contracts/index.ts'
import type { Caller } from '../../rpc/ports.ts'

type Reader = ReturnType<typeof readerOf>

/** Whether a caller may ask for its institution what a custodian of records asks. */
export function isCustodian(reader: Reader, { kind, member }: Caller): boolean {
  return (kind === 'institution' || kind === 'service') && takesPart(reader, member)
}
