/** The sponsor's steps. Each is safe to repeat, and returns once the ledger's change is final. */
import type { TrialChange } from '../client/types.ts'
import { faultOfForms } from '../interop/form-rules.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { resultsRow, trialId, trialKeys } from '../../../primitives/calls/trials.ts'
import { canonicalJson } from '../../../primitives/request.ts'
import { protocolHashes, trialName } from '../../../primitives/trial-protocol.ts'
import type { Outcome, TrialProtocol } from '../../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { prove } from '../../../gateway/core/contract-calls.ts'
import { memberNumbers } from '../../../gateway/core/members.ts'
import { badRequest, forbidden } from '../../../gateway/core/refusal.ts'
import { Catalogue, newestDocument, summaryOf, type Trial } from './catalogue.ts'
import { refused } from './errors.ts'
import { send } from './trials-contract.ts'

const WINDOW_DAYS = 7

interface Terms {
  readonly protocol: TrialProtocol
  readonly sites?: readonly string[]
  readonly windowDays?: number
}

const isSame = (a: unknown, b: unknown): boolean => canonicalJson(a) === canonicalJson(b ?? null)
const isNamed = (trial: Trial, name: string): boolean =>
  summaryOf(trial).name?.toLowerCase() === name.toLowerCase()
const distinct = (sites: readonly number[]): number[] => [...new Set(sites)].sort((a, b) => a - b)

export class Sponsor {
  readonly #context: GatewayContext
  readonly #catalogue: Catalogue

  constructor(context: GatewayContext) {
    this.#context = context
    this.#catalogue = context.service(Catalogue)
  }

  register({ protocol, sites: named, windowDays = WINDOW_DAYS }: Terms): Promise<TrialChange> {
    return this.#context.locks.run('sponsoring trials', async () => {
      if ((protocol.nct ?? protocol.name) === undefined)
        throw badRequest('the protocol needs an NCT number or a name')
      requireSoundForms(protocol)
      const { member } = this.#context.institution
      const sites = distinct(named ? await memberNumbers(this.#context, named) : [member])
      const name = trialName(protocol)
      const seed = this.#context.secret(`trial seed ${name.toLowerCase()}`)
      const id = trialId(member, seed)
      const earlier = (await this.#own()).find(
        (trial) => equalBytes(trial.id, id) || isNamed(trial, name),
      )
      if (earlier !== undefined) {
        const before = [
          newestDocument(earlier)?.protocol ?? null,
          earlier.sites,
          earlier.windowDays,
        ]
        if (isSame([protocol, sites, windowDays], before)) return this.#outcome(earlier.id, false)
        throw refused(`${name} is registered with other content; use \`stele trial amend\``)
      }
      const document = { salt: this.#saltOf(id), protocol }
      await this.#catalogue.keep(id, document)
      await send(this.#context, 'register', {
        seed,
        ...protocolHashes(document),
        sites,
        windowDays,
      })
      return this.#outcome(id, true)
    })
  }

  /** `sites` are added to the earlier ones. The trial keeps a name that the new version lacks. */
  amend(name: string, terms: Terms & { readonly change: string }): Promise<TrialChange> {
    return this.#step(name, async (trial) => {
      const { id, windowDays } = trial
      const before = newestDocument(trial)?.protocol
      requireSameTrial(trial, terms.protocol.nct)
      requireSoundForms(terms.protocol)
      const names = {
        ...(before?.nct && { nct: before.nct }),
        ...(before?.name && { name: before.name }),
      }
      const protocol = { ...names, ...terms.protocol }
      if (before && !before.nct && protocol.name?.toLowerCase() !== before.name?.toLowerCase())
        throw refused(`the file is about ${protocol.name}, not ${before.name}`)
      const others = (await this.#own()).filter((each) => !equalBytes(each.id, id))
      if (others.some((each) => isNamed(each, trialName(protocol))))
        throw refused(`${trialName(protocol)} is another trial`)
      if ((terms.windowDays ?? windowDays) !== windowDays)
        throw refused(`the reporting window is fixed at ${windowDays} days`)
      const added = terms.sites ? await memberNumbers(this.#context, terms.sites) : []
      const sites = distinct([...trial.sites, ...added])
      if (isSame(protocol, before) && sites.length === trial.sites.length) return false
      if (trial.lockedMs !== null) throw refused('the data are locked, so the protocol is final')
      const document = { salt: this.#saltOf(id), protocol, change: terms.change }
      await this.#catalogue.keep(id, document)
      const next = { trial: id, version: trial.version + 1, sites }
      await send(this.#context, 'amend', { ...next, ...protocolHashes(document) })
      return true
    })
  }

  lock(name: string): Promise<TrialChange> {
    return this.#step(name, async ({ id, lockedMs }) => {
      if (lockedMs === null) await send(this.#context, 'lock', { trial: id })
      return lockedMs === null
    })
  }

  /** `nct` is that of the file, if it has one. */
  results(name: string, outcomes: readonly Outcome[], nct?: string): Promise<TrialChange> {
    return this.#step(name, async (trial) => {
      const { id, results: count } = trial
      requireSameTrial(trial, nct)
      if (trial.lockedMs === null) throw refused('lock the data first, with `stele trial lock`')
      const results = await this.#catalogue.keep(id, { salt: this.#saltOf(id), outcomes })
      const [newest] = await prove(
        this.#context,
        resultsRow,
        [trialKeys.results(id, count)],
        'final',
      )
      if (newest !== undefined && equalBytes(newest.results, results)) return false
      await send(this.#context, 'results', { trial: id, number: count + 1, results })
      return true
    })
  }

  /** `work` returns whether it changed anything. */
  #step(name: string, work: (trial: Trial) => Promise<boolean>): Promise<TrialChange> {
    return this.#context.locks.run('sponsoring trials', async () => {
      const trial = await this.#catalogue.find(name)
      if (trial.sponsor !== this.#context.institution.member)
        throw forbidden("only the sponsor's researchers may do that")
      return this.#outcome(trial.id, await work(trial))
    })
  }

  async #outcome(id: Uint8Array, isNew: boolean): Promise<TrialChange> {
    return { isNew, trial: summaryOf(await this.#catalogue.get(id)) }
  }

  async #own(): Promise<Trial[]> {
    const { member } = this.#context.institution
    return (await this.#catalogue.list()).filter(({ sponsor }) => sponsor === member)
  }

  /** It is derived, so that a repeated step gives the same hash. */
  #saltOf(id: Uint8Array): string {
    return toHex(this.#context.secret(`trial salt ${toHex(id)}`))
  }
}

function requireSoundForms({ forms }: TrialProtocol): void {
  const fault = faultOfForms(forms)
  if (fault !== undefined) throw badRequest(fault)
}

function requireSameTrial(trial: Trial, nct: string | undefined): void {
  const own = newestDocument(trial)?.protocol.nct
  if (own && nct && own !== nct) throw refused(`the file is about ${nct}, not ${own}`)
}
