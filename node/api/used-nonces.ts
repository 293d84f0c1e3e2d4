import { SteleError } from '../../primitives/error.ts'
import type { Caller } from '../../rpc/ports.ts'

/** Nonces remembered at once: of each institution's own account, and of all others that one member enrolled. */
export const NONCE_LIMITS = { institution: 200_000, enrolled: 100_000 } as const

/** Nonces of some accounts, oldest first, with the time until which each is remembered. */
interface Room { readonly until: Map<string, number>; readonly perAccount: Map<string, number> }

/**
 * Nonces of signed requests, each good for one. A full room refuses until old ones have run out: forgetting one early would let its request be repeated. Rooms are apart, so that whoever
 * signs too much locks out neither an institution, whose custodian releases keys, nor anybody of another member; within a room an account holds no more than it leaves to the others.
 */
export class UsedNonces {
  readonly #rooms = new Map<string, Room>()

  /** Asks and takes in one step, so that two copies of one request cannot pass together. `REQUEST_REPLAYED`, `RPC_OVERLOADED`. */
  use({ account, kind, member }: Caller, nonce: string, nowMs: number, untilMs: number): void {
    const isInstitution = kind === 'institution'
    const room = this.#room(`${member} ${isInstitution}`)
    forgetOld(room, nowMs)
    const name = `${account} ${nonce}`
    if (room.until.has(name)) throw new SteleError({ code: 'REQUEST_REPLAYED', message: 'this signed request was used before; sign a new one' })
    const held = room.perAccount.get(account) ?? 0
    const left = (isInstitution ? NONCE_LIMITS.institution : NONCE_LIMITS.enrolled) - room.until.size
    if (left <= 0 || (!isInstitution && held >= left)) throw new SteleError({ code: 'RPC_OVERLOADED', message: 'too many signed requests at once', details: { held }, retryable: true })
    room.until.set(name, untilMs)
    room.perAccount.set(account, held + 1)
  }

  #room(name: string): Room {
    const room = this.#rooms.get(name) ?? { until: new Map<string, number>(), perAccount: new Map<string, number>() }
    this.#rooms.set(name, room)
    return room
  }
}

function forgetOld({ until, perAccount }: Room, nowMs: number): void {
  for (const [name, end] of until) {
    if (end > nowMs) return
    until.delete(name)
    const account = name.slice(0, name.indexOf(' '))
    const held = (perAccount.get(account) ?? 0) - 1
    if (held > 0) perAccount.set(account, held)
    else perAccount.delete(account)
  }
}
