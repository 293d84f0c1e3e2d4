/** A site's invitations, and its patients' consents and withdrawals. */
import { randomBytes } from 'node:crypto'
import { catchUp } from '../../../client/proven-rows.ts'
import type { OwnTrial, Participation, TrialDetails, TrialPatient } from '../client/types.ts'
import { type Freshness } from '../../../datasets/remote-state.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { participantRow, trialKeys, type ParticipantRow } from '../../../primitives/calls/trials.ts'
import { saltedHash } from '../../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong, prove } from '../../../gateway/core/contract-calls.ts'
import { findPatientAccount } from '../../../gateway/core/own-patients.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { Catalogue, newestDocument, type ProvenTrial, type Trial } from './catalogue.ts'
import { refusal, refused } from './errors.ts'
import { send } from './trials-contract.ts'
import { expiryOf, SiteStore, type ConsentTerms, type Link } from './site-store.ts'

export const randomHex = (): string => randomBytes(32).toString('hex')

export function stateOf(trial: ProvenTrial, link: Link, row?: ParticipantRow): Participation {
  if (link.withdrawal !== undefined || (row && row.withdrawnMs !== null)) return 'withdrawn'
  if (row === undefined) return 'invited'
  return row.version >= trial.version || trial.lockedMs !== null ? 'enrolled' : 'consent-due'
}

export class Participants {
  readonly #context: GatewayContext
  readonly #catalogue: Catalogue
  readonly #store: SiteStore

  constructor(context: GatewayContext) {
    this.#context = context
    this.#catalogue = context.service(Catalogue)
    this.#store = context.service(SiteStore)
  }

  /** The open trial of which this institution is a site, and the patient's account in hex. */
  async resolve(
    name: string,
    who: TrialPatient,
    by: string,
  ): Promise<{ trial: Trial; patient: string }> {
    const trial = await this.#catalogue.find(name)
    if (!trial.sites.includes(this.#context.institution.member))
      throw forbidden('only a site of the trial may do that')
    if (trial.lockedMs !== null) throw refused('the data of this trial are locked')
    const identifier = typeof who === 'number' ? await this.#invitedBy(by, trial, who) : who
    return { trial, patient: await this.#findPatient(identifier.trim()) }
  }

  async invite(name: string, identifier: string, by: string): Promise<{ state: Participation }> {
    const { trial, patient } = await this.resolve(name, identifier, by)
    if (newestDocument(trial) === undefined) throw refused('the sponsor has not sent the protocol')
    return this.#store.withPatient(patient, async ({ isErased, links, set }) => {
      if (isErased) throw noPatient()
      const id = toHex(trial.id)
      const link = links.find((each) => each.trial === id)
      const state = link ? stateOf(trial, link, (await this.rowsOf([link]))[0]) : 'invited'
      if (state === 'withdrawn') throw refused('the patient has withdrawn from this trial')
      const invitedMs = this.#context.institution.client.nowMs()
      const invitedBy = [...new Set([...(link?.invitedBy ?? []), by])]
      const fresh = { trial: id, participant: randomHex(), consents: [], forms: [] }
      if (state === 'invited') await set(id, { ...(link ?? fresh), invitedMs, invitedBy })
      return { state }
    })
  }

  async ownTrials(patient: string): Promise<OwnTrial[]> {
    // Before the store, which checks whether the patient was erased.
    await catchUp(this.#context.institution.client, { signal: this.#context.signal })
    const links = await this.#store.withPatient(patient, async (file) => file.links)
    const rows = await this.rowsOf(links)
    const all = links.map(async (link, at): Promise<OwnTrial[]> => {
      const trial = await this.#catalogue.get(fromHex(link.trial))
      const state = stateOf(trial, link, rows[at])
      const isLocked = trial.lockedMs !== null
      const version = trial.versions.findLastIndex(({ document }) => document) + 1
      const document = newestDocument(trial)
      if (!document || (state === 'invited' && (isLocked || this.#hasExpired(link)))) return []
      const since = trial.versions.slice(rows[at]?.version ?? version)
      const changes = since.flatMap((each) => each.document?.change ?? [])
      const id = link.trial
      const sponsor = trial.sponsor
      const isCurrent = version === trial.version
      return [{ id, sponsor, state, isLocked, version, document, changes, isCurrent }]
    })
    return (await Promise.all(all)).flat()
  }

  /** The signed consent is on disk before its hash goes to the ledger. */
  consent(patient: string, terms: ConsentTerms, auth: string): Promise<void> {
    return this.#store.withPatient(patient, async ({ links, set }) => {
      const link = links.find(({ trial }) => trial === terms.trial)
      if (link === undefined || this.#hasExpired(link)) throw refused('there is no invitation')
      const trial = await this.#catalogue.get(fromHex(link.trial))
      const [row] = await this.rowsOf([link])
      if (stateOf(trial, link, row) === 'withdrawn') throw refused('the patient has withdrawn')
      const { version } = trial
      if (terms.version !== version || terms.protocol !== toHex(trial.versions.at(-1)!.protocol))
        throw refused('the consent is not to the current version of the protocol')
      if (row?.version === version) return
      if (trial.lockedMs !== null) throw refused('the trial has ended')
      // An earlier try may still reach the ledger, so its signature stays the one that counts.
      const earlier = link.consents.find((each) => each.terms.version === version)
      const signed = earlier ?? { salt: randomHex(), terms, auth }
      if (!earlier) await set(link.trial, { ...link, consents: [...link.consents, signed] })
      const consent = saltedHash('trial-consent', signed)
      await send(this.#context, 'consent', { ...idsOf(link), version, consent })
    })
  }

  leave(patient: string, trial: string, auth: string): Promise<void> {
    return this.#store.withPatient(patient, async ({ links, set }) => {
      const link = links.find((each) => each.trial === trial)
      if (link === undefined) return
      if (link.consents.length === 0) return set(trial, undefined)
      await set(trial, { withdrawal: auth, ...link })
      await this.#commitWithdrawal(link)
    })
  }

  /** A patient is named only after consenting, and only to a `reader` who invited them. */
  async atSite(trial: Trial, reader: string): Promise<Pick<TrialDetails, 'invited' | 'own'>> {
    const all = await this.#linksTo(trial)
    const erased = await closedAmong(
      this.#context,
      all.map(({ patient }) => patient),
    )
    const rows = await this.rowsOf(all.map(({ link }) => link))
    const own: TrialDetails['own'][number][] = []
    let invited = 0
    for (const [at, { patient, link }] of all.entries()) {
      const row = rows[at]
      if (erased.has(patient) || this.#hasExpired(link)) continue
      const state = stateOf(trial, link, row)
      if (state === 'invited' && trial.lockedMs === null) invited++
      if (row === undefined) continue
      const { custodian } = this.#context.institution
      const known = link.invitedBy.includes(reader)
        ? await custodian.identity(fromHex(patient))
        : null
      const hasSignedConsent = link.consents.some((signed) =>
        equalBytes(saltedHash('trial-consent', signed), row.consent),
      )
      own.push({ number: row.number, name: known?.names[0] ?? null, state, hasSignedConsent })
    }
    return { invited, own: own.sort((a, b) => a.number - b.number) }
  }

  /** Sends the withdrawals that an outage held up. */
  async sendWithdrawals(): Promise<void> {
    const all = await this.#store.allLinks()
    const leaving = [...all.values()].flat().filter((link) => link.withdrawal !== undefined)
    const rows = await this.rowsOf(leaving)
    const unsent = new Set(leaving.filter((_, at) => rows[at]?.withdrawnMs === null))
    for (const [patient, seen] of all) {
      if (!seen.some((link) => unsent.has(link))) continue
      await this.#store.withPatient(patient, async ({ links }) => {
        for (const link of links)
          if (link.withdrawal !== undefined) await this.#commitWithdrawal(link)
      })
    }
  }

  rowsOf(
    links: readonly Link[],
    freshness: Freshness = 'final',
  ): Promise<(ParticipantRow | undefined)[]> {
    const keys = links.map(idsOf).map((ids) => trialKeys.participants(ids.trial, ids.participant))
    return prove(this.#context, participantRow, keys, freshness)
  }

  async #commitWithdrawal(link: Link): Promise<void> {
    const [row] = await this.rowsOf([link], 'linearizable')
    if (row?.withdrawnMs === null) await send(this.#context, 'withdraw', idsOf(link))
  }

  async #linksTo(trial: Trial): Promise<{ patient: string; link: Link }[]> {
    return [...(await this.#store.allLinks())].flatMap(([patient, links]) =>
      links.filter((link) => link.trial === toHex(trial.id)).map((link) => ({ patient, link })),
    )
  }

  /** Finds a participant's account by their number. Anyone can count, so only the inviter may. */
  async #invitedBy(staff: string, trial: Trial, number: number): Promise<string> {
    const own = (await this.#linksTo(trial)).filter(({ link }) => link.invitedBy.includes(staff))
    const rows = await this.rowsOf(own.map(({ link }) => link))
    const found = own[rows.findIndex((row) => row?.number === number)]
    if (found !== undefined) return found.patient
    const message = 'you invited no participant with this number; give the record number'
    throw refusal('TRIAL_PATIENT_NOT_FOUND', message)
  }

  #hasExpired(link: Link): boolean {
    return expiryOf(link) <= this.#context.institution.client.nowMs()
  }

  /** By exact identifier or account id. A name finds nobody, so staff cannot browse patients. */
  async #findPatient(text: string): Promise<string> {
    const found = await findPatientAccount(this.#context.institution, text)
    if (found === undefined) throw noPatient()
    if (found.hasWallet) return found.patient
    const message =
      'the patient has no wallet; invite them to the portal first, with `stele invite`'
    throw refusal('TRIAL_PATIENT_NOT_FOUND', message)
  }
}

export const idsOf = (link: Link): { trial: Uint8Array; participant: Uint8Array } => ({
  trial: fromHex(link.trial),
  participant: fromHex(link.participant),
})

const noPatient = (): Error =>
  refusal('TRIAL_PATIENT_NOT_FOUND', 'no single patient of this site has this record number')
