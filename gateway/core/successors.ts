/** Knows who has taken over the patients of departed members. It guides requests, and grants nothing. */
import { provenCustodian, sourceFinder } from '../../client/charts/sources.ts'
import type { DepartedInstitution } from '../../client/gateway/settings.ts'
import type { GatewayContext } from './context.ts'

export class Successors {
  readonly #context: GatewayContext
  #departed: readonly DepartedInstitution[] = []

  constructor(context: GatewayContext) {
    this.#context = context
  }

  get departed(): readonly DepartedInstitution[] {
    return this.#departed
  }

  /** Returns the member that now keeps the charts of the patients whom `enroller` enrolled. */
  custodianOf(enroller: number): number {
    return this.#departed.find(({ member }) => member === enroller)?.successor ?? enroller
  }

  /** Updates the list from the ledger. That needs no request while no member has left. */
  async refresh(): Promise<void> {
    const {
      institution: { client },
      signal,
    } = this.#context
    const { periods, members: present } = client.chain
    const gone = new Set(periods.flatMap(({ set }) => set.voters.map(({ member }) => member)))
    for (const { member } of present.voters) gone.delete(member)
    const departed: DepartedInstitution[] = []
    for (const member of gone) {
      // An entry stays true for as long as its successor is a member.
      const known = this.#departed.find(
        (each) => each.member === member && !gone.has(each.successor),
      )
      const successor = known?.successor ?? (await provenCustodian(client, member, { signal }))
      if (successor === member) continue
      const source = known ?? (await sourceFinder(client, { signal })(member))
      departed.push({ ...source, successor })
    }
    this.#departed = departed
  }
}
