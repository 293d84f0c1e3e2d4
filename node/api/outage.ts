/** The `outage` methods. They serve only the accounts of the institution that runs this node. */
import { isPrivacyOfficerOf } from '../../contracts/identity/officers.ts'
import { readAccount, readerOf, type Reader } from '../../contracts/index.ts'
import { members } from '../../contracts/membership/tables.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { OUTAGE_READING_MS, outageRenewalBytes } from '../../primitives/calls/outages.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { verify } from '../../primitives/signature.ts'
import { outageRequest } from '../../privacy/outage-messages.ts'
import type { OutagePort } from '../../rpc/methods/outage.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { OutageRestrictions } from '../../rpc/shapes/outage.ts'
import type { OutageReads } from '../charts/outage/outage-reads.ts'
import { readRefused } from '../charts/outage/refusals.ts'
import type { NodeView } from './node-view.ts'

const RESTRICTIONS_MAX = 10_000

const forbidden = (message: string): SteleError =>
  new SteleError({ code: 'RPC_FORBIDDEN', message })

export function nodeOutage(node: NodeView<'clock' | 'rules'>, reads: OutageReads): OutagePort {
  const { mode, rules, line } = reads

  function requireOwn({ member, kind }: Caller): void {
    if (kind === 'coin' || kind === 'anonymous')
      throw forbidden('a coin or anonymous account reads nothing in an outage')
    if (member !== mode.member) throw forbidden("ask your own institution's node")
  }

  function requireCustodian(caller: Caller): void {
    requireOwn(caller)
    if (caller.kind !== 'institution') throw forbidden('only the custodian takes and answers reads')
  }

  /** A power counts only if it is final, and has not ended in any later block. */
  function holdsInBoth(test: (reader: Reader) => boolean): boolean {
    const views = mode.views()
    if (views === undefined || rules.current === undefined) throw readRefused('unavailable')
    return [views.final, views.newest].every((view) => test(readerOf(view)))
  }

  function requireOfficer(caller: Caller): void {
    requireOwn(caller)
    const nowMs = BigInt(node.parts.clock.nowMs())
    const isOfficer = (reader: Reader): boolean =>
      isPrivacyOfficerOf(reader, fromHex(caller.account), caller.member, nowMs)
    if (!holdsInBoth(isOfficer))
      throw forbidden('only a privacy officer sets and lists restrictions')
  }

  function listRestrictions(): OutageRestrictions {
    if (rules.current === undefined) throw readRefused('unavailable')
    return { items: [...rules.current.restrictions] }
  }

  return {
    async status(caller) {
      requireOwn(caller)
      return reads.status()
    },
    async renew({ untilMs, signature }, caller) {
      requireOwn(caller)
      const { member, sinceMs, reading } = await reads.status()
      if (sinceMs === null || reading === 'off' || reading === 'removed')
        throw readRefused(reading === 'open' ? 'healthy' : reading)
      const message = outageRenewalBytes(node.parts.rules.chain, { member, sinceMs, untilMs })
      const isSigned = (reader: Reader): boolean =>
        verify(reader.get(members, member)!.governanceKey, message, fromHex(signature))
      if (!holdsInBoth(isSigned)) throw forbidden('the governance key has not signed this renewal')
      if (untilMs > node.parts.clock.nowMs() + OUTAGE_READING_MS + REQUEST_TOLERANCE_MS)
        throw forbidden('a renewal reaches 72 hours ahead at most')
      await rules.update(({ outage }) =>
        outage?.sinceMs === sinceMs && untilMs > outage.untilMs
          ? { outage: { sinceMs, untilMs } }
          : {},
      )
      return reads.status()
    },
    async restrict({ kind, account, on }, caller) {
      requireOfficer(caller)
      const found = readAccount(readerOf(mode.views()!.newest), fromHex(account))
      if (on && (found === undefined || (found.kind === 'patient') !== (kind === 'chart'))) {
        const message = `there is no ${kind === 'chart' ? 'patient' : 'reader'} with this account`
        throw new SteleError({ code: 'RPC_NOT_FOUND', message })
      }
      if (!on && account === caller.account)
        throw forbidden('another officer must lift your own bar')
      const added = { kind, account, officer: caller.account, timeMs: node.parts.clock.nowMs() }
      await rules.update(({ restrictions }) => {
        const others = restrictions.filter((each) => each.kind !== kind || each.account !== account)
        if (on && others.length >= RESTRICTIONS_MAX)
          throw forbidden('lift other restrictions first')
        return { restrictions: on ? [...others, added] : others }
      })
      return listRestrictions()
    },
    async restrictions(caller) {
      if (caller.kind === 'institution') requireOwn(caller)
      else requireOfficer(caller)
      return listRestrictions()
    },
    async declare({ subject, full }, caller) {
      requireOwn(caller)
      return reads.declare({ reader: fromHex(caller.account), subject: fromHex(subject) }, full)
    },
    async read(hex, caller) {
      requireOwn(caller)
      const request = decode(outageRequest, fromHex(hex))
      if (toHex(request.read.body.reader) !== caller.account) throw readRefused('unsigned')
      return reads.read(request)
    },
    async requests(waitMs, caller, signal) {
      requireCustodian(caller)
      return { items: (await line.next(waitMs, signal)).map(toHex) }
    },
    async answer({ read, keys }, caller) {
      requireCustodian(caller)
      return { taken: line.answer(read, keys) }
    },
  }
}
