/** What the pages of an entry and of a block show now. The tour notices its steps by these. */
import { memory, type Memory } from '../chart/memory.ts'

/** The account that made the request of the open entry, in hex. */
export const shownRequester: Memory<string | undefined> = memory<string | undefined>(undefined)

/** The height of the open block, once this device has verified it. */
export const shownBlock: Memory<number | undefined> = memory<number | undefined>(undefined)
