/** Makes a client that reads through its hospital's own node and custodian alone (ADR 0197). */
import { toHex } from '../../primitives/bytes.ts'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import { signedOf } from '../charts/sources.ts'
import { withTransport, type Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import type { Transport } from '../transports/transport.ts'
import { outageSteps, type OutageReading, type OutageSteps } from './marks.ts'
import { readPage } from './read-page.ts'

/** No leader can confirm a read, so the node answers from its own state. */
function local<Params extends object>(params: Params): Params {
  const { consistency: _consistency, ...rest } = params as Params & { consistency?: unknown }
  return rest as Params
}

const declareAt =
  ({ sinceMs }: OutageReading): OutageSteps['declare'] =>
  async (client, subject, full, options) => {
    const params = { subject: toHex(subject), full }
    const found = await client.callSigned('outage_declare', params, signedOf(options))
    return {
      id: bytesOf('id', found.id, 32),
      subject,
      untilMs: found.sinceMs + Number(EMERGENCY_LIMITS.accessMs),
      // It is due 72 hours after the network returns, which is later than this.
      reviewDueMs: found.sinceMs + Number(EMERGENCY_LIMITS.reviewMs),
      full: found.full,
      isNew: found.isNew,
      outage: {
        sinceMs,
        accounts: found.merged?.map((id) => bytesOf('merged', id, 32)) ?? [subject],
      },
    }
  }

/**
 * Returns the same account on the own node. Its chart requests and break-glass go through the
 * custodian's journal instead of the ledger, and any transaction throws `CLIENT_NETWORK_DOWN`.
 */
export function duringOutage(client: Client, reading: OutageReading): Client {
  const { node, sinceMs } = reading
  const transport: Transport = {
    name: node.name,
    async request(method, params, options) {
      if (method !== 'tx_send') return node.request(method, params, options)
      throw clientError('CLIENT_NETWORK_DOWN', { details: { sinceMs } })
    },
    bytes: (request, options) => node.bytes(request, options),
    nodes: () => [transport],
    // The connection is the first client's.
    close: async () => {},
  }
  outageSteps.set(transport, {
    ...reading,
    decide: (...asked) => readPage(reading, ...asked),
    declare: declareAt(reading),
  })
  const own = withTransport(client, transport)
  const during: Client = {
    ...own,
    call: (method, params, options) => own.call(method, local(params), options),
    callSigned: (method, params, options) => own.callSigned(method, local(params), options),
    extend: (actions) => ({ ...during, ...actions(during) }),
  }
  return during
}
