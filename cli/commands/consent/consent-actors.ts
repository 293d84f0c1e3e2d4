/** Finds the people, institutions and groups that a FHIR Consent names. */
import { InvalidArgumentError } from 'commander'
import { actorOf } from '../../../client/directives/choices.ts'
import type { ActorChoice } from '../../../client/directives/choices.ts'
import { actorReferences } from '../../../client/fhir-consent/index.ts'
import type { ActorReference } from '../../../client/fhir-consent/index.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { findAccount } from '../../support/names/find-account.ts'
import { Lookup } from '../../support/names/lookup.ts'
import { plain } from '../../support/output.ts'
import { prefixOf, Reference } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'

const ACCOUNT_ID = /^[0-9a-f]{64}$/

export type ActorMapping = readonly [reference: string, name: string]

/** A reference by identifier has an equals sign of its own. */
export function actorMapping(text: string): ActorMapping {
  const at = text.lastIndexOf('=')
  if (at < 1 || at === text.length - 1) throw new InvalidArgumentError('Expected REFERENCE=NAME.')
  return [text.slice(0, at), text.slice(at + 1)]
}

function kindOf({ reference, role }: ActorReference): 'member' | 'group' | 'person' {
  const type = /(?:^|\/)([A-Z][A-Za-z]+)(?:\/[^/]+(?:\/_history\/[^/]+)?$|\?)/.exec(reference)?.[1]
  if (role === 'CST' || type === 'Organization') return 'member'
  return type === 'Group' || type === 'CareTeam' ? 'group' : 'person'
}

/** By reference. Throws `USAGE_NAME_UNKNOWN` with all that are left, and `USAGE_NAME_AMBIGUOUS`. */
export async function resolveActors(
  consent: unknown,
  mappings: readonly ActorMapping[],
  options: PersonOptions,
): Promise<Map<string, ActorChoice>> {
  const wanted = actorReferences(consent)
  const given = new Map(mappings)
  const unused = [...given.keys()].find(
    (each) => !wanted.some(({ reference }) => reference === each),
  )
  if (unused !== undefined)
    throw usage(`--actor names ${unused}, which is no actor of this Consent`)
  const lookup = new Lookup(options, { actor: 'person', nodes: 'all' })
  const found = new Map<string, ActorChoice>()
  const missing: string[] = []
  try {
    for (const actor of wanted) {
      const name = given.get(actor.reference)
      const choice = await (name === undefined ? guess(actor, lookup) : named(actor, name, lookup))
      if (choice !== undefined) found.set(actor.reference, choice)
      else {
        const value = kindOf(actor) === 'person' ? 'PERSON' : 'INSTITUTION'
        const display = actor.display === undefined ? '' : `  (${actor.display})`
        missing.push(plain(`--actor '${actor.reference}=${value}'${display}`))
      }
    }
  } finally {
    await lookup.close()
  }
  if (missing.length === 0) return found
  const message = ['this network does not know some actors of the Consent; name them:', ...missing]
  throw new SteleError({ code: 'USAGE_NAME_UNKNOWN', message: message.join('\n  ') })
}

async function named(actor: ActorReference, text: string, lookup: Lookup): Promise<ActorChoice> {
  const [, prefix, name = text] = /^(member|role|specialty|person):(.+)$/.exec(text) ?? []
  if (prefix === 'role' || prefix === 'specialty') {
    const choice = { [prefix]: name } as ActorChoice
    actorOf(choice)
    return choice
  }
  const kind = prefix ?? kindOf(actor)
  if (kind === 'member') return { member: await lookup.member(name) }
  if (kind === 'group') return { member: await lookup.member(name), group: actor.reference }
  if (ACCOUNT_ID.test(name)) return { account: fromHex(name) }
  return { account: await findAccount(new Reference('staff account', name), lookup) }
}

/**
 * An account id, a member's name, or a person's full name in a directory. Another system's id, such
 * as `Organization/2` or `Practitioner/beef`, is never taken for a number, a prefix or a name.
 */
async function guess(actor: ActorReference, lookup: Lookup): Promise<ActorChoice | undefined> {
  const { reference, display = '' } = actor
  const kind = kindOf(actor)
  const id = reference.split('/').at(-1)!
  if (kind === 'group') return undefined
  if (kind === 'person' && ACCOUNT_ID.test(id)) return { account: fromHex(id) }
  const names =
    kind === 'person'
      ? [display].filter((each) => /\S\s+\S/.test(each))
      : [id, display.trim().replaceAll(/\s+/g, '-')]
  for (const name of names.filter((each) => /\p{L}/u.test(each) && prefixOf(each) === undefined)) {
    try {
      return await named(actor, `${kind}:${name}`, lookup)
    } catch (error) {
      if (errorCode(error) !== 'USAGE_NAME_UNKNOWN') throw error
    }
  }
  return undefined
}
