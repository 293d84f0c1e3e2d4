// Who may look a patient up by name outside an emergency, and what such a lookup may give.
const CALL = 'search.requestPatientByName'

export class NameLookups {
  #permitted = new Set()

  /** Follows a call that took effect, and describes it if it broke a rule. */
  follow(facts, { call, id, by, args, events }) {
    if (call === CALL && events.searched.outcome === 'permit') {
      this.#permitted.add(id)
      const { kind } = facts.accounts.get(by)
      if (kind !== 'clinician') return `a lookup by name, as an account of the kind ${kind}`
      if (args.kind !== 'patient') return `a lookup by name of the kind ${args.kind}`
    }
    if (call !== 'access.requestHit' || !this.#permitted.has(args.search)) return undefined
    if (events.opened.packs.length > 0) return 'records, through a lookup by name'
    return events.opened.capacity === 'emergency' ? 'a hit by name without a consent' : undefined
  }
}
