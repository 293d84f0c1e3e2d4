/** The names that the members show to people. They are stored, because only a member can read them. */
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import type { GatewayContext } from './context.ts'
import { NO_PATIENTS } from './lifetime.ts'

const PAUSE_MS = 60_000
const KEY = 'names'

export class InstitutionNames {
  readonly #context: GatewayContext
  #names: ReadonlyMap<number, string>

  constructor(context: GatewayContext) {
    const { members } = context.institution.client.chain.genesis
    this.#context = context
    this.#names = new Map(members.map(({ member, name }) => [member, name]))
  }

  of(member: number): string | undefined {
    return this.#names.get(member)
  }

  /** Reads the stored names, and keeps them up to date from the members' directories. */
  async start(): Promise<void> {
    const context = this.#context
    const { institution, signal } = context
    const store = await context.store<[number, string][]>('institution-names', NO_PATIENTS)
    this.#names = new Map([...this.#names, ...((await store.get(KEY)) ?? [])])
    context.every('reading the names of institutions', PAUSE_MS, async () => {
      const found = await getDirectories(institution.client, { accounts: [], signal })
      if (found.every(({ member, name }) => this.of(member) === name)) return
      const read = found.map(({ member, name }) => [member, name] as const)
      const names = new Map([...this.#names, ...read])
      await store.put(KEY, [...names])
      this.#names = names
    })
  }
}
