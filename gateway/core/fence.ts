/**
 * Fences a gateway that has lost its lease. Every call to a node or the custodian first checks the
 * term, so leftover work has no effect once another gateway is active.
 *
 * A term is one gateway's unbroken time with the lease (see database/lease.ts).
 */
import { withTransport } from '../../client/create-client.ts'
import type { Transport } from '../../client/transports/transport.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { withCustodian } from '../../institution/core/with-custodian.ts'
import type { Term } from '../database/lease.ts'

export function fencedInstitution(institution: Institution, term: Term): Institution {
  const known = new WeakMap<Transport, Transport>()
  function fenced(transport: Transport): Transport {
    const made: Transport = known.get(transport) ?? {
      name: transport.name,
      // An upload has no effect until a transaction names it, so it needs no check.
      bytes: (...args) => transport.bytes(...args),
      close: () => transport.close(),
      ...(transport.subscribe && { subscribe: transport.subscribe.bind(transport) }),
      nodes: () => transport.nodes().map(fenced),
      async request(method, params, options) {
        term.require()
        // The transport asks for the parameters before each attempt, so retries are fenced too.
        const checked = (): object => {
          term.require()
          return typeof params === 'function' ? (params() as object) : params
        }
        return transport.request(method, checked, options)
      },
    }
    known.set(transport, made)
    return made
  }
  const custodian = new Proxy(institution.custodian, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return async (...args: unknown[]) => {
        term.require()
        return Reflect.apply(member, target, args) as unknown
      }
    },
  })
  const client = withTransport(institution.client, fenced(institution.client.transport))
  return withCustodian({ ...institution, client }, custodian)
}
