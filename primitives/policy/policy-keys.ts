/** State keys of the rows that clients prove to read the policy. A test compares them with the tables. */
import { concatBytes, u32Bytes } from '../bytes.ts'

const key = (contract: number, table: number, rest: Uint8Array = new Uint8Array(0)): Uint8Array =>
  concatBytes(Uint8Array.of(contract, table), rest)

export const policyKeys = {
  parameters: key(1, 4),
  current: key(8, 1),
  version: (version: number): Uint8Array => key(8, 2, u32Bytes(version)),
  certified: (account: Uint8Array): Uint8Array => key(8, 3, account),
  proposal: (member: number): Uint8Array => key(8, 4, u32Bytes(member)),
} as const
