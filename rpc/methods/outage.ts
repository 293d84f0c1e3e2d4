/** Methods by which a hospital reads the charts that it keeps while the network is down. */
import { Type } from 'typebox'
import { OUTAGE_BYTES_MAX } from '../../primitives/calls/outages.ts'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, hexBytes, hexUpTo, nullable, timeMs } from '../schema.ts'
import { keeperTaken, type KeeperTaken } from '../shapes/keeper.ts'
import { outageEmergency, outageOrders, outagePage } from '../shapes/outage.ts'
import { outageRestrictions, outageStatus, restrictionKind } from '../shapes/outage.ts'
import type { OutageEmergency, OutageOrders, OutagePage } from '../shapes/outage.ts'
import type { OutageRestrictions, OutageStatus } from '../shapes/outage.ts'
import { callerOf } from '../signed.ts'

const WAIT_MS_MAX = 25_000

export interface OutagePort {
  status(caller: Caller): Promise<OutageStatus>
  renew(renewal: { untilMs: number; signature: string }, caller: Caller): Promise<OutageStatus>
  restrict(
    change: { kind: 'reader' | 'chart'; account: string; on: boolean },
    caller: Caller,
  ): Promise<OutageRestrictions>
  restrictions(caller: Caller): Promise<OutageRestrictions>
  declare(step: { subject: string; full: boolean }, caller: Caller): Promise<OutageEmergency>
  read(request: string, caller: Caller): Promise<OutagePage>
  requests(waitMs: number, caller: Caller, signal: AbortSignal): Promise<OutageOrders>
  answer(answer: { read: string; keys: string | null }, caller: Caller): Promise<KeeperTaken>
}

export interface OutagePorts {
  readonly outage: OutagePort
}

const defineMethod = methodDefiner<OutagePorts>()

const OWN = ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'] as const
const SINCE_MS = 1_767_225_600_000
const OPEN = {
  member: 1,
  isOn: true,
  sinceMs: SINCE_MS,
  untilMs: SINCE_MS + 72 * 3_600_000,
  reading: 'open',
} as const

const status = defineMethod({
  name: 'outage_status',
  summary: 'Tells whether the institution can read its own charts because the network is down.',
  description: "For the accounts of the node's own institution, as are all `outage` methods.",
  params: { auth },
  result: outageStatus,
  errors: OWN,
  examples: [{ name: 'in an outage', params: { auth: SAMPLE.auth }, result: OPEN }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, _params, context) => ports.outage.status(callerOf(context)),
})

const renew = defineMethod({
  name: 'outage_renew',
  summary: 'Lets reading go on in the present outage, for up to 72 hours from now.',
  description: 'The governance key signs the member, the beginning of the outage, and `untilMs`.',
  params: { untilMs: timeMs, signature: hexBytes(64, 'by the governance key'), auth },
  result: outageStatus,
  errors: [...OWN, 'OUTAGE_READ_REFUSED'],
  examples: [
    {
      name: 'renewed',
      params: { untilMs: OPEN.untilMs, signature: 'ab'.repeat(64), auth: SAMPLE.auth },
      result: OPEN,
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.outage.renew(params, callerOf(context)),
})

const restrict = defineMethod({
  name: 'outage_restrict',
  summary: 'Bars a reader or closes a chart in outages, or lifts that.',
  description:
    'For a privacy officer. It holds at this node until it is lifted, and never for reads that the ledger decides.',
  params: { kind: restrictionKind, account: accountId, on: Type.Boolean(), auth },
  result: outageRestrictions,
  errors: [...OWN, 'RPC_NOT_FOUND', 'OUTAGE_READ_REFUSED'],
  examples: [
    {
      name: 'the last one is lifted',
      params: { kind: 'chart', account: SAMPLE.hash, on: false, auth: SAMPLE.auth },
      result: { items: [] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.outage.restrict(params, callerOf(context)),
})

const restrictions = defineMethod({
  name: 'outage_restrictions',
  summary: 'Lists the readers and charts that officers have restricted for outages.',
  description: 'For the institution and its privacy officers.',
  params: { auth },
  result: outageRestrictions,
  errors: [...OWN, 'OUTAGE_READ_REFUSED'],
  examples: [{ name: 'none', params: { auth: SAMPLE.auth }, result: { items: [] } }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, _params, context) => ports.outage.restrictions(callerOf(context)),
})

const declare = defineMethod({
  name: 'outage_declare',
  summary: 'Breaks the glass at this node alone, for a patient whose chart it keeps.',
  description:
    'For a clinician who could declare on the ledger. An open emergency is used again. It goes to review with its first read.',
  params: { subject: accountId, full: Type.Boolean({ description: 'the second step' }), auth },
  result: outageEmergency,
  errors: [...OWN, 'OUTAGE_READ_REFUSED'],
  examples: [
    {
      name: 'the first step',
      params: { subject: SAMPLE.hash, full: false, auth: SAMPLE.auth },
      result: { id: SAMPLE.hash, sinceMs: SINCE_MS, full: false, isNew: true },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.outage.declare(params, callerOf(context)),
})

const read = defineMethod({
  name: 'outage_read',
  summary: 'Judges one page of a chart, and returns its keys once the custodian has journalled it.',
  description:
    'For a read-back account, or a clinician in an emergency, who has signed the request. ' +
    '`chart_entries` and `chart_records` then take the id of the read for five minutes.',
  params: { request: hexUpTo(OUTAGE_BYTES_MAX.request, 'the signed request'), auth },
  result: outagePage,
  errors: [...OWN, 'OUTAGE_READ_REFUSED'],
  examples: [
    {
      name: 'a denial',
      params: { request: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { judged: SAMPLE.bytes, entries: [], keys: SAMPLE.bytes },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 20_000,
  handle: (ports, { request }, context) => ports.outage.read(request, callerOf(context)),
})

const requests = defineMethod({
  name: 'outage_requests',
  summary: 'Waits for reads that this node has judged in an outage.',
  description:
    'For the custodian. Each read is listed once. If there is none, the call waits up to `waitMs`.',
  params: { auth, waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX })) },
  result: outageOrders,
  errors: OWN,
  examples: [{ name: 'none', params: { auth: SAMPLE.auth }, result: { items: [] } }],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: WAIT_MS_MAX + 5_000,
  handle: (ports, { waitMs = 0 }, context) =>
    ports.outage.requests(waitMs, callerOf(context), context.signal),
})

const answer = defineMethod({
  name: 'outage_answer',
  summary: 'Passes the sealed keys of a journalled read to its reader.',
  description: 'For the custodian. `keys` is null if it refuses.',
  params: {
    read: hash('the id of the read'),
    keys: nullable(hexUpTo(OUTAGE_BYTES_MAX.keys, 'sealed to the reader key')),
    auth,
  },
  result: keeperTaken,
  errors: OWN,
  examples: [
    {
      name: 'in time',
      params: { read: SAMPLE.hash, keys: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { taken: true },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.outage.answer(params, callerOf(context)),
})

export const outageMethods = [
  status,
  renew,
  restrict,
  restrictions,
  declare,
  read,
  requests,
  answer,
] as const
