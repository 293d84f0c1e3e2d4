/** Converts between the actors of a provision and those of a rule. */
import { toHex } from '../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import type { Actor } from '../../primitives/calls/directives/directives.ts'
import { Element, quoted } from './element.ts'
import { CONSENT_URIS, currentSystem, SYSTEMS } from './vocabulary.ts'

const ACTORS_MAX = 32
const ROLE_CODES = ['IRCP', 'PRCP', 'AUT', 'CST'] as const
const NUMBER = /^(?:0|[1-9]\d{0,8})$/
const NAMES = { role: ROLES, specialty: SPECIALTIES, anonymous: ROLES } as const

/** The roles in which an actor must be known on the ledger: two recipients, and the custodian. */
export type ActorRole = Exclude<(typeof ROLE_CODES)[number], 'AUT'>

export interface ActorReference {
  /** `Reference.reference` as written, or else `Type?identifier=system|value`. */
  readonly reference: string
  readonly role: ActorRole
  readonly path: string
  readonly display?: string
}

export interface ActorOptions {
  readonly resolveActor: (reference: string, role: ActorRole) => Actor | undefined
  /** The member that keeps the patient's account. Without it, an actor with the role CST is refused. */
  readonly custodian?: number
}

function roleOf(actor: Element): (typeof ROLE_CODES)[number] {
  const role = actor.only(['role', 'reference']).child('role')
  const codes = role
    .codings()
    .filter(({ system }) => currentSystem(system) === SYSTEMS.participation)
    .map(({ at }) => at.child('code').oneOf(ROLE_CODES))
  if (new Set(codes).size !== 1)
    throw role.refusal(`must be one of ${ROLE_CODES.join(', ')} of ${SYSTEMS.participation}`)
  return codes[0]!
}

function readNumber(at: Element): number {
  if (!NUMBER.test(at.text())) throw at.refusal('must be a whole number')
  return Number(at.text())
}

/** The actor that a Stele identifier names. It needs no lookup. */
export function identifiedActor(reference: Element): Actor | undefined {
  const { identifier } = reference.target('Practitioner')
  if (identifier === undefined) return undefined
  const at = reference.child('identifier').child('value')
  switch (identifier.system) {
    case CONSENT_URIS.account:
      return { kind: 'account', value: at.hex(32) }
    case CONSENT_URIS.member:
      return { kind: 'member', value: readNumber(at) }
    case CONSENT_URIS.group: {
      const [, member, group] = /^(\d+):(.+)$/.exec(identifier.value) ?? []
      if (group === undefined) throw at.refusal('must be a member number, a colon and a group id')
      const part = (text: unknown): Element => new Element(text, at.path)
      return {
        kind: 'group',
        value: { member: readNumber(part(member)), group: part(group).hex(16) },
      }
    }
    case CONSENT_URIS.role:
    case CONSENT_URIS.anonymous:
    case CONSENT_URIS.specialty: {
      const kinds = ['role', 'specialty', 'anonymous'] as const
      const kind = kinds.find((each) => CONSENT_URIS[each] === identifier.system)!
      if (NUMBER.test(identifier.value)) return { kind, value: readNumber(at) }
      const names: Readonly<Record<string, number>> = NAMES[kind]
      return { kind, value: names[at.oneOf(Object.keys(names))]! }
    }
    default:
      return undefined
  }
}

export function identifierOf(actor: Actor): { system: string; value: string } {
  const system = CONSENT_URIS[actor.kind]
  switch (actor.kind) {
    case 'account':
      return { system, value: toHex(actor.value) }
    case 'member':
      return { system, value: `${actor.value}` }
    case 'group':
      return { system, value: `${actor.value.member}:${toHex(actor.value.group)}` }
    case 'role':
    case 'anonymous':
    case 'specialty': {
      const named = Object.entries(NAMES[actor.kind]).find(([, value]) => value === actor.value)
      return { system, value: named?.[0] ?? `${actor.value}` }
    }
  }
}

const keyOf = (actor: Actor): string => `${actor.kind} ${identifierOf(actor).value}`

export function unresolvedActors(actors: Element): ActorReference[] {
  return actors.list().flatMap((actor) => {
    const role = roleOf(actor)
    const at = actor.child('reference')
    if (role === 'AUT' || identifiedActor(at) !== undefined) return []
    const { value: display } = at.child('display')
    const found = { reference: at.target('Practitioner').name, role, path: at.path }
    return { ...found, ...(typeof display === 'string' && { display: quoted(display) }) }
  })
}

function resolve(at: Element, role: ActorRole, { resolveActor }: ActorOptions): Actor {
  const { name, isLiteral } = at.target('Practitioner')
  const identified = identifiedActor(at)
  const found = isLiteral || identified === undefined ? resolveActor(name, role) : undefined
  if (identified && found && keyOf(identified) !== keyOf(found))
    throw at.refusal('has a reference and an identifier that name different actors')
  const actor = identified ?? found
  if (actor === undefined)
    throw at.refusal(`${quoted(name)} is not a known person, institution, group or role`)
  return actor
}

/** The recipients, and the references of the authors. A custodian limits nothing, or is refused. */
export function readActors(
  actors: Element,
  options: ActorOptions,
): { recipients: Actor[]; authors: Element[] } {
  const recipients = new Map<string, Actor>()
  const authors: Element[] = []
  for (const each of actors.list()) {
    const role = roleOf(each)
    const at = each.child('reference')
    if (role === 'AUT') {
      authors.push(at)
      continue
    }
    const actor = resolve(at, role, options)
    if (role !== 'CST') recipients.set(keyOf(actor), actor)
    else if (actor.kind !== 'member' || actor.value !== options.custodian)
      throw at.refusal("a custodian must be the institution that keeps this patient's account")
    if (recipients.size > ACTORS_MAX)
      throw each.refusal(`a provision can have at most ${ACTORS_MAX} recipients`)
  }
  return { recipients: [...recipients.values()], authors }
}

export const hasOnlyCustodians = (actors: Element): boolean =>
  actors.list().every((each) => roleOf(each) === 'CST')
