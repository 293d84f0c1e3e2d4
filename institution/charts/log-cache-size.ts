/** Sizes a service's cache of charts' logs from the memory that it may use. */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'

const MIB = 2 ** 20
/** A machine of this size gives each cache a sixteenth. Its other memory is spoken for. */
const SMALL_MACHINE_BYTES = 4096 * MIB
/**
 * The cache's share of the memory beyond that, and its largest size as a share of the JavaScript
 * heap's limit. Under half of a cached log lies on the heap, and the rest in buffers. The gateway
 * reads logs only for FHIR writes, and needs its heap for their bodies and for reads.
 */
const SHARES = {
  custodian: { ofMore: 1 / 6, ofHeap: 0.75 },
  gateway: { ofMore: 1 / 32, ofHeap: 0.25 },
} as const
/** A container holds one service, so the cache may take more of it than of a machine. */
const SHARE_OF_CONTAINER = 1 / 4

export interface Memory {
  readonly machineBytes: number
  /** The limit of the process's control group, or `Infinity`. */
  readonly containerBytes: number
  readonly heapBytes: number
}

const memoryHere = (): Memory => ({
  machineBytes: totalmem(),
  containerBytes: process.constrainedMemory() || Infinity,
  heapBytes: getHeapStatistics().heap_size_limit,
})

export function logCacheBytes(
  service: keyof typeof SHARES,
  { machineBytes, containerBytes, heapBytes }: Memory = memoryHere(),
): number {
  const { ofMore, ofHeap } = SHARES[service]
  const small = Math.min(machineBytes, SMALL_MACHINE_BYTES)
  const ofMachine = small / 16 + (machineBytes - small) * ofMore
  return Math.floor(Math.min(ofMachine, containerBytes * SHARE_OF_CONTAINER, heapBytes * ofHeap))
}
