/** Finds the patients whom the ledger keeps out of research. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import {
  directivesAsOf,
  refusesExport,
} from '../../../contracts/anonymization/person-directives.ts'
import { inheritedRefusals, isBinderInDoubt } from '../../../contracts/consent/inherited.ts'
import { keyChanges } from '../../../contracts/guardians/tables.ts'
import { accounts, readAccount } from '../../../contracts/identity/accounts.ts'
import { mergeRowOf } from '../../../contracts/identity/merges/tables.ts'
import { groupsOf } from '../../../datasets/federated/merged-people.ts'
import { prefetchDirectives } from '../../../datasets/federated/prefetch-directives.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import type { ResearchUse } from '../../../interop/genomes/data-use.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { PURPOSES, purposeCovers, type Purpose } from '../../../primitives/calls/purposes.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'

const RESEARCH = PURPOSES.filter((each) => purposeCovers('HRESCH', each))
const HEALTH = RESEARCH.filter((each) => each !== 'POARCH')

/** A stated use may turn out to be any of these HL7 purposes, so a refusal of any counts. */
const PURPOSES_OF: Readonly<Record<ResearchUse, readonly Purpose[]>> = {
  GRU: RESEARCH,
  HMB: HEALTH,
  DS: HEALTH,
  POA: ['POARCH'],
}

const FINALITY = { waitMs: 10_000, pollMs: 50 } as const

export class Refusals {
  readonly #client: Client
  /** Proofs hold until the next final block, so questions in a row share them. */
  #proven: { readonly height: number; readonly state: RemoteState } | undefined

  constructor(client: Client) {
    this.#client = client
  }

  /** A Beacon's caller has no ledger account, so a refusal that names anyone counts. */
  async among(subjects: readonly string[], use: ResearchUse): Promise<Set<string>> {
    const state = await this.#state()
    const people = subjects.map((subject) => ({ account: fromHex(subject) }))
    await Promise.all([
      state.prefetch(people.map(({ account }) => accounts.keyOf(account))),
      prefetchDirectives(state, people),
    ])
    const asked = { party: {}, level: 'R', timeMs: BigInt(this.#client.nowMs()) } as const
    const sources = { reader: state.reader, timeMs: asked.timeMs, protocol: NEWEST_PROTOCOL }
    const found = await state.read((reader) =>
      people.filter(
        ({ account }) =>
          readAccount(reader, account)?.suspended !== false ||
          // A thief may have lifted a refusal, so this waits for the patient's review.
          (reader.get(keyChanges, account)?.pausedUpTo ?? null) !== null ||
          isBinderInDoubt(reader, mergeRowOf(reader, account), account) ||
          [
            ...directivesAsOf(reader, account, () => false),
            ...inheritedRefusals(sources, account),
          ].some(({ terms }) =>
            PURPOSES_OF[use].some((purpose) => refusesExport(terms, { ...asked, purpose })),
          ),
      ),
    )
    return new Set(found.map(({ account }) => toHex(account)))
  }

  async groupsOf(subjects: readonly string[]): Promise<string[][]> {
    return groupsOf(await this.#state(), subjects.map(fromHex))
  }

  /** A refusal may be final at another node first, so this waits for all that is committed. */
  async #state(): Promise<RemoteState> {
    const client = this.#client
    const deadline = client.nowMs() + FINALITY.waitMs
    let head = await client.call('chain_head', {})
    for (const { height } = head.committed; head.final.height < height;) {
      if (client.nowMs() > deadline) throw clientError('CLIENT_TIMED_OUT', { retryable: true })
      await sleep(FINALITY.pollMs)
      head = await client.call('chain_head', {})
    }
    const { height } = head.final
    if (this.#proven?.height !== height)
      this.#proven = { height, state: remoteState(client, 'final') }
    return this.#proven.state
  }
}
