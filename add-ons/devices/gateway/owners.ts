/** What the gateway keeps for each patient with devices: their settings, and the spool of batches. */
import type { AlertRule } from '../client/api.ts'
import type { AlertFacts, ReceivedBatch, StolenFacts } from '../client/entries.ts'
import type { Measure } from '../../../primitives/terminology/measures.ts'
import type { Store } from '../../../gateway/core/store.ts'

export interface KeptDevice {
  readonly key: string
  readonly account: string
  readonly label: string
  readonly stolenSinceMs?: number
  /** These two cover what is in the chart. The spool has the rest. */
  readonly measures: readonly Measure[]
  readonly lastDataMs?: number
}

export interface KeptRule extends AlertRule {
  /** The last alert, and how long the rule then stays quiet. */
  readonly firedMs?: number
  readonly quietMs?: number
}

export type Notice = AlertFacts | StolenFacts

export interface OwnerState {
  readonly devices: readonly KeptDevice[]
  readonly rules: readonly KeptRule[]
  /** Alerts and markers that are not yet in the chart. */
  readonly notices: readonly Notice[]
  /** Batches up to `sealed` belong to a flush, and those up to `stored` are in the chart. */
  readonly sealed: number
  readonly stored: number
  readonly flushedMs: number
  /** The ids of the last stored batches, so that a repetition takes no room. */
  readonly recent: readonly string[]
}

/** A batch in the spool, without its points. */
export interface Spooled extends Pick<ReceivedBatch, 'key' | 'measure' | 'source' | 'receivedMs'> {
  readonly id: string
  readonly number: number
  readonly count: number
}

export interface Owner {
  /** The patient's account, in hex. */
  readonly patient: string
  state: OwnerState
  /** By ascending number. */
  spool: Spooled[]
  isErased: boolean
}

const NEW_STATE: OwnerState = {
  devices: [],
  rules: [],
  notices: [],
  sealed: 0,
  stored: 0,
  flushedMs: 0,
  recent: [],
}

/** Half of R in the signature, which differs for any two signed messages. */
export const batchId = ({ signature }: Pick<ReceivedBatch, 'signature'>): string =>
  signature.slice(0, 32)

function spooledOf(number: number, batch: ReceivedBatch): Spooled {
  const { key, measure, source, receivedMs, points } = batch
  return { id: batchId(batch), number, key, measure, source, receivedMs, count: points.length }
}

/** Memory follows the disk: nothing shows in an `Owner` before it is synced. */
export class Owners {
  readonly #states: Store<OwnerState>
  readonly #batches: Store<ReceivedBatch>
  readonly #byPatient = new Map<string, Owner>()
  readonly #byKey = new Map<string, Owner>()

  private constructor(states: Store<OwnerState>, batches: Store<ReceivedBatch>) {
    this.#states = states
    this.#batches = batches
  }

  /** Reads everything once, and finishes the deletions that a crash interrupted. */
  static async open(states: Store<OwnerState>, batches: Store<ReceivedBatch>): Promise<Owners> {
    const owners = new Owners(states, batches)
    for await (const [patient, state] of states.entries()) owners.#show(owners.of(patient), state)
    for await (const [name, batch] of batches.entries()) {
      const [patient = '', number] = name.split(' ')
      const owner = owners.find(patient)
      if (owner === undefined || Number(number) <= owner.state.stored) await batches.delete(name)
      else owner.spool.push(spooledOf(Number(number), batch))
    }
    for (const { spool } of owners.all()) spool.sort((a, b) => a.number - b.number)
    return owners
  }

  all = (): Owner[] => [...this.#byPatient.values()]
  find = (patient: string): Owner | undefined => this.#byPatient.get(patient)
  ofKey = (key: string): Owner | undefined => this.#byKey.get(key)

  of(patient: string): Owner {
    const owner = this.find(patient) ?? { patient, state: NEW_STATE, spool: [], isErased: false }
    this.#byPatient.set(patient, owner)
    return owner
  }

  /** `change` gets the current state, and returns the fields that differ. */
  update(owner: Owner, change: (state: OwnerState) => Partial<OwnerState>): Promise<void> {
    return this.#states.exclusive(owner.patient, async () => {
      if (owner.isErased) return
      const state = { ...owner.state, ...change(owner.state) }
      await this.#states.put(owner.patient, state)
      this.#show(owner, state)
    })
  }

  append(owner: Owner, batch: ReceivedBatch): Promise<void> {
    return this.#states.exclusive(owner.patient, async () => {
      if (owner.isErased) return
      const number = Math.max(owner.state.sealed, owner.spool.at(-1)?.number ?? 0) + 1
      await this.#batches.put(`${owner.patient} ${number}`, batch)
      owner.spool.push(spooledOf(number, batch))
    })
  }

  /** Leaves out what an erasure has deleted meanwhile. */
  async read({ patient }: Owner, spooled: readonly Spooled[]): Promise<ReceivedBatch[]> {
    const batches: (ReceivedBatch | undefined)[] = []
    for (const { number } of spooled) batches.push(await this.#batches.get(`${patient} ${number}`))
    return batches.filter((batch) => batch !== undefined)
  }

  /** Deletes the batches that are in the chart. */
  async trim(owner: Owner): Promise<void> {
    const done = owner.spool.filter(({ number }) => number <= owner.state.stored)
    owner.spool = owner.spool.slice(done.length)
    for (const { number } of done) await this.#batches.delete(`${owner.patient} ${number}`)
  }

  erase(owner: Owner): Promise<void> {
    return this.#states.exclusive(owner.patient, async () => {
      owner.isErased = true
      for (const { number } of owner.spool) await this.#batches.delete(`${owner.patient} ${number}`)
      await this.#states.delete(owner.patient)
      for (const { key } of owner.state.devices) this.#byKey.delete(key)
      this.#byPatient.delete(owner.patient)
      Object.assign(owner, { state: NEW_STATE, spool: [] })
    })
  }

  #show(owner: Owner, state: OwnerState): void {
    owner.state = state
    for (const { key } of state.devices) this.#byKey.set(key, owner)
  }
}
