// Every pack of a chart, logged or compacted, with the slots that nodes must keep.
import { keptPages } from '../../../contracts/charts/kept-packs.ts'

export const keptPacks = (reader, subject) => [...keptPages(() => reader, subject)].flat()
