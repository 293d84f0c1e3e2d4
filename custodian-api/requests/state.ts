/** The requests about the custodian's own state. They are rows of `REQUESTS`. */
import { boolean, fixedBytes, struct, text, u32, u64 } from '../../primitives/codec.ts'
import { markAnswer, markRequest } from '../messages/gateway-marks.ts'
import { handoverReport } from '../messages/handover-report.ts'
import { indexCommand, indexStatus } from '../messages/index-status.ts'
import { repairPace } from '../messages/repair-pace.ts'
import { defineRequest, empty, maybe, tagged } from './define-request.ts'
import { TIMEOUT_MS } from './limits.ts'

export const STATE_REQUESTS = {
  /** The indexer waits for erasures itself, and a status must not hold up the backups. */
  index: defineRequest({
    request: struct({ command: indexCommand }),
    answer: tagged('index', indexStatus),
    timeoutMs: ({ command }) => (command === 'catchUp' ? TIMEOUT_MS.status : TIMEOUT_MS.backup),
    method: 'custom',
    admission: 'immediate',
  }),
  gatewayMark: defineRequest({
    request: markRequest,
    answer: tagged('gatewayMark', markAnswer),
    admission: 'immediate',
  }),
  /** The free space on the custodian's disk. Refused once custody has passed, so gateways stop writing. */
  freeBytes: defineRequest({
    request: empty,
    answer: maybe('freeBytes', u64),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    ifUnknown: () => undefined,
    admission: 'immediate',
  }),
  repairPace: defineRequest({
    request: empty,
    answer: maybe('repairPace', repairPace),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    ifUnknown: () => undefined,
    admission: 'immediate',
  }),
  /** The public key that this member's ballot names, as the successor of `departed`. */
  successionKey: defineRequest({
    request: struct({ departed: u32 }),
    answer: tagged('successionKey', fixedBytes(32)),
    admission: 'immediate',
  }),
  /** Why the custodian has not confirmed the planned change of members that waits for it. */
  planObstacle: defineRequest({
    request: empty,
    answer: maybe('planObstacle', text({ max: 512 })),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    admission: 'immediate',
  }),
  /** A leaving member's gateway says how far its handover is, and learns whether its turn has come. */
  reportHandover: defineRequest({
    request: handoverReport,
    answer: tagged('reportHandover', boolean),
    timeoutMs: TIMEOUT_MS.status,
    // An earlier custodian does not wait for the gateway, so the sooner the data passes, the better.
    ifUnknown: () => true,
    admission: 'immediate',
  }),
  reachesNode: defineRequest({
    request: empty,
    answer: tagged('reachesNode', boolean),
    method: () => ({}),
    ifUnknown: () => true,
    admission: 'immediate',
  }),
}
