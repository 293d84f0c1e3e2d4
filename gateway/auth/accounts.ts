/** Gives each system and member of staff a ledger account of its own, so the trail names them. */
import { keysFromSeeds } from '../../client/account.ts'
import { certifyAttribute, decertifyAttribute } from '../../client/actions/identity.ts'
import { publishDirectory } from '../../client/actions/publish-directory.ts'
import { addToGroup } from '../../client/actions/staff-groups.ts'
import type { Client } from '../../client/create-client.ts'
import type { Card } from '../../institution/card-file.ts'
import { enrol } from '../../institution/enrolment.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { READ_BACK_GROUP } from '../../primitives/calls/directives.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import { ReadBackApprovals } from './read-back.ts'

/** What the institution says about a caller. */
export interface Profile {
  /** Never changes for one caller, such as `client lab`. */
  readonly id: string
  readonly kind: 'service' | 'clinician'
  readonly name: string
  readonly role: Role | undefined
  readonly readBack: boolean
}

interface Enrolled extends Profile {
  readonly account: string
  readonly untilMs: number
}

/** Certifications lapse after this, unless the caller returns. */
const CERTIFIED_MS = 30 * DAY_MS

/** A caller's keys follow from the gateway's key file and the id of its profile. */
export function callerKeys(
  secret: (label: string) => Uint8Array,
  id: string,
): { readonly keys: ReturnType<typeof keysFromSeeds>; readonly card: Card } {
  const keys = keysFromSeeds(secret(`caller sign ${id}`), secret(`caller seal ${id}`))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  return { keys, card: { signKey, sealKey: keys.sealKeys.publicKey, tagKey: new Uint8Array(32) } }
}

export class CallerAccounts {
  readonly #context: GatewayContext
  readonly #known = new Map<string, { readonly enrolled: Enrolled; readonly client: Client }>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Enrols the caller on first use, and brings the ledger up to date with the profile. */
  async clientOf(profile: Profile): Promise<Client> {
    if (profile.readBack)
      await this.#context.service(ReadBackApprovals).require(await this.#accountOf(profile))
    return this.#upToDateClient(profile)
  }

  /** A new caller is enrolled without read-back, which needs an approval of its account first. */
  async #accountOf(profile: Profile): Promise<Uint8Array> {
    const store = await this.#context.store<Enrolled>('callers')
    const enrolled = this.#known.get(profile.id)?.enrolled ?? (await store.get(profile.id))
    if (enrolled !== undefined) return fromHex(enrolled.account)
    return (await this.#upToDateClient({ ...profile, readBack: false })).signer().id
  }

  async #upToDateClient(profile: Profile): Promise<Client> {
    const known = this.#known.get(profile.id)
    if (known !== undefined && isCurrent(known.enrolled, profile)) return known.client
    const store = await this.#context.store<Enrolled>('callers')
    return store.exclusive(profile.id, async () => {
      const { keys, card } = callerKeys((label) => this.#context.secret(label), profile.id)
      let enrolled = await store.get(profile.id)
      if (enrolled === undefined || !isCurrent(enrolled, profile)) {
        const account = enrolled
          ? fromHex(enrolled.account)
          : (await enrol(this.#context.institution, profile.kind, card)).account
        enrolled = await this.#certify(account, profile, enrolled)
        await store.put(profile.id, enrolled)
      }
      const client = this.#context.clientOf({ id: fromHex(enrolled.account), ...keys })
      this.#known.set(profile.id, { enrolled, client })
      return client
    })
  }

  async #certify(account: Uint8Array, profile: Profile, before?: Enrolled): Promise<Enrolled> {
    const { client } = this.#context.institution
    const { name, role, readBack } = profile
    const untilMs = Date.now() + CERTIFIED_MS
    const steps: Promise<unknown>[] = [publishDirectory(client, { add: [{ account, name }] })]
    if (role !== undefined) {
      const facts = [
        { attribute: 'role', value: role },
        { attribute: 'licence', value: 'active' },
      ]
      steps.push(...facts.map((fact) => certifyAttribute(client, { account, ...fact, untilMs })))
    } else if (before?.role !== undefined) {
      steps.push(decertifyAttribute(client, { account, attribute: 'role' }))
    }
    if (readBack || before?.readBack === true) {
      const membership = { account, group: READ_BACK_GROUP, untilMs: readBack ? untilMs : 0 }
      steps.push(addToGroup(client, membership))
    }
    await Promise.all(steps)
    return { ...profile, account: toHex(account), untilMs }
  }
}

const isCurrent = (enrolled: Enrolled, { name, role, readBack }: Profile): boolean =>
  enrolled.name === name &&
  enrolled.role === role &&
  enrolled.readBack === readBack &&
  enrolled.untilMs - Date.now() > CERTIFIED_MS / 2
