/**
 * Looks up aliases, patients, charts and conditions for one request, and remembers the answers.
 * Every search runs under the caller's account.
 */
import { followChartLog } from '../../../../client/charts/log-cache.ts'
import { applicationOf } from '../../../../clinical/origin.ts'
import {
  toIdentity,
  type PatientIdentity,
} from '../../../../custodian-api/patients/patient-identity.ts'
import { retry } from '../../../../institution/core/retry.ts'
import { UUID_URN } from '../../../../interop/fhir/import/names.ts'
import { identifiersOf } from '../../../../interop/fhir/search.ts'
import { equalBytes, fromHex, toHex } from '../../../../primitives/bytes.ts'
import { isBackupCopy } from '../../../../primitives/calls/charts/chart-log.ts'
import { requireScope, type Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { EarlyLogs } from '../../../core/early-logs.ts'
import { badRequest } from '../../../core/refusal.ts'
import { Aliases, type Alias } from '../../aliases.ts'
import { subjectOfPrefix, subjectOfRecord } from '../../chart-facts.ts'
import { isLedgerId, prefixOf } from '../../ids.ts'
import { openReading } from '../../interactions/open-reading.ts'
import { subjectOf } from '../../locate.ts'
import { RequestReading } from '../../read/reading.ts'
import type { Served } from '../../read/served.ts'
import { allAccountsOf } from '../../readable.ts'
import { keepMatches } from '../../search/filter.ts'
import { findMatches } from '../../search/find.ts'
import { ConditionScans } from '../../search/list-condition.ts'
import { parametersOf } from '../../search/parameters.ts'
import { parseQuery } from '../../search/query.ts'
import { withoutTwins } from '../../search/twins.ts'
import { findOwnMatches } from './app-records.ts'
import { OpenChart } from './chart.ts'
import { checkIdentity } from './mismatches.ts'
import { severalMatches } from './refusals.ts'

/**
 * Each match that the search index proposes costs an access decision. After this many, a request
 * lists its charts instead.
 */
const PROPOSED_MATCHES_MAX = 64

interface MatchOptions {
  /** Match only within this chart. */
  readonly chart?: OpenChart
  /** The only candidates. */
  readonly among?: readonly Served[]
  /** The condition is that of a reference, so an earlier answer in this request is good enough. */
  readonly isRepeated?: boolean
  /** It is for a patch or a deletion. The hospital then finds an application's record, if no other matches. */
  readonly createsNothing?: boolean
}

export class Lookups {
  /** The tag keys of the patients that were looked up, by account. */
  readonly tagKeys = new Map<string, Uint8Array>()
  readonly logs: EarlyLogs
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #answers = new Map<string, Promise<unknown>>()
  readonly #scans: ConditionScans
  #matchCount = 0

  constructor(context: GatewayContext, caller: Caller, scans = new ConditionScans()) {
    this.#scans = scans
    this.#context = context
    this.#caller = caller
    this.logs = caller.logs ?? new EarlyLogs(context)
  }

  mayUpdate(type: string): boolean {
    return this.#caller.scopes.allows(type, 'u')
  }

  maySearch(type: string): boolean {
    return this.#caller.scopes.allows(type, 's')
  }

  /**
   * Opens the reading through which a write reads or searches. Of an application's scopes, only
   * patient scopes and granular scopes count for that.
   */
  async reading(permission: 'r' | 's'): Promise<RequestReading> {
    return this.#caller.grant.connection === undefined
      ? new RequestReading(this.#context, this.#caller, { usesSession: true })
      : openReading(this.#context, this.#caller, permission)
  }

  /** The server's id for one that a client chose. */
  alias(type: string, name: string): Promise<string | undefined> {
    return this.#once(`alias ${type}/${name}`, async () => {
      const id = await this.#context.service(Aliases).resolve(this.#caller, type, name)
      return id === name ? undefined : id
    })
  }

  /** Whether the id is an alias that all older clients share. */
  isShared(type: string, name: string): Promise<boolean> {
    return this.#once(`shared ${type}/${name}`, () =>
      this.#context.service(Aliases).isShared(this.#caller, type, name),
    )
  }

  /** Prefixes `name` with the caller's namespace, unless `id` is unique or a shared alias. */
  async qualify(type: string, id: string, name: string): Promise<string> {
    const isUnique = isLedgerId(id) || UUID_URN.test(`urn:uuid:${id}`)
    if (isUnique || (await this.isShared(type, id))) return name
    return this.ownName(name)
  }

  ownName(name: string): string {
    return `${this.#context.service(Aliases).spaceOf(this.#caller)} ${name}`
  }

  /**
   * Whether the caller may take an alias. It must not hide a record or an account of the ledger,
   * nor replace another alias.
   */
  async isFree({ type, alias, id }: Alias): Promise<boolean> {
    const takenBy = await this.alias(type, alias)
    // An alias that exists can be taken again only for another record, once its own is orphaned.
    if (takenBy !== undefined) return takenBy !== id && this.isOrphaned(type, alias)
    if (!isLedgerId(alias)) return true
    const subject = await (type === 'Patient'
      ? subjectOfPrefix(this.#context, fromHex(prefixOf(type, alias)))
      : subjectOfRecord(this.#context, fromHex(alias)))
    return subject === undefined
  }

  /**
   * Whether an alias leads into a chart that is erased, or whose tag key is lost. Nothing can be
   * written there, so the alias follows its resource into the patient's second account.
   */
  async isOrphaned(type: string, alias: string): Promise<boolean> {
    if ((await this.chartOf(type, alias)) !== undefined) return false
    const { client } = this.#context.institution
    const subject = await subjectOf(this.#context, this.#caller, type, alias)
    if (subject === undefined || equalBytes(subject, client.signer().id)) return false
    const { head, lost: lostVersions } = await followChartLog(client, subject)
    return head.erased || lostVersions !== undefined
  }

  /** The account, if the id or alias names a patient of this institution. Fills `tagKeys`. */
  patient(name: string): Promise<string | undefined> {
    return this.#once(`patient ${name}`, async () => {
      const { client, custodian } = this.#context.institution
      const id = (await this.alias('Patient', name)) ?? name
      if (!isLedgerId(id) || id === toHex(client.signer().id)) return undefined
      // The write will need the merged accounts, so their lookup starts now too.
      const [tagKey] = await Promise.all([
        retry(
          client,
          async () => (await this.logs.tagKeys.get(id)) ?? custodian.tagKey(fromHex(id)),
        ),
        this.accounts(id),
      ])
      if (tagKey === undefined) return undefined
      this.tagKeys.set(id, tagKey)
      return id
    })
  }

  /** The merged accounts of a patient, the survivor first. */
  accounts(account: string): Promise<string[]> {
    return this.#once(`accounts ${account}`, async () => {
      const log = await this.logs.read(account)
      if (log !== undefined) return [...(log.merged ?? [account])]
      return allAccountsOf(this.#context, account, this.#caller.freshness?.('write'))
    })
  }

  /** Opens a chart without its lock, only to look names up. */
  chart(account: string): Promise<OpenChart> {
    return this.#once(`open ${account}`, () => OpenChart.open(this.#context.institution, account))
  }

  /** The patient of this institution to whose chart an id or alias leads. */
  chartOf(type: string, name: string): Promise<string | undefined> {
    return this.#once(`chart ${type}/${name}`, async () => {
      const subject = await subjectOf(this.#context, this.#caller, type, name)
      return subject && this.patient(toHex(subject))
    })
  }

  /** Whether an id or alias leads into a chart that is neither `account` nor merged with it. */
  async isOfAnotherPatient(type: string, name: string, account: string): Promise<boolean> {
    const chartAccount = await this.chartOf(type, name)
    return chartAccount !== undefined && !(await this.accounts(chartAccount)).includes(account)
  }

  /** Whether a refusal may show that a record exists: the caller stored it, or may read it. */
  async mayKnowOf(type: string, name: string): Promise<boolean> {
    if (await this.#context.service(Aliases).isChosenBy(this.#caller, type, name)) return true
    const reading = await this.reading('r')
    if (!reading.caller.scopes.allows(type, 'r')) return false
    return (await reading.named([`${type}/${name}`])).length > 0
  }

  /** Throws `PATIENT_MISMATCH` if the identifier in a reference contradicts the account. */
  async checkIdentifier(account: string, identifier: unknown): Promise<void> {
    const identifiers = identifiersOf(identifier)
    if (identifiers.length === 0) return
    await this.#once(`check ${account} ${JSON.stringify(identifiers)}`, () =>
      this.checkIdentity(fromHex(account), toIdentity({ identifiers })),
    )
  }

  checkIdentity(account: Uint8Array, identity: PatientIdentity): Promise<void> {
    return checkIdentity(this.#context, this.#caller, account, identity)
  }

  /**
   * Returns the id of the only match of a condition that the caller may read, and throws if there
   * are several. By an identifier, an application also finds its own records that it cannot read.
   */
  async match(
    type: string,
    query: string,
    options: MatchOptions = {},
  ): Promise<string | undefined> {
    const reading = await this.reading('s')
    requireScope(reading.caller, type, 's')
    const searchParams = new URLSearchParams(query)
    // A search ignores empty values and result parameters, so the condition would match more than
    // its sender meant. They are refused, as is any name with `_` but `_id` and `_lastUpdated`.
    // So is `hospitals`, since a condition always looks at this hospital alone.
    const hasIgnored = [...searchParams].some(
      ([name, value]) =>
        value === '' || name === 'hospitals' || /^_(?!id$|lastUpdated$)/.test(name),
    )
    if (hasIgnored) throw badRequest('a condition takes only search parameters, each with a value')
    const search = (): Promise<string | undefined> => this.#search(reading, type, query, options)
    if (!options.isRepeated) return search()
    return this.#once(`match ${options.chart?.account} ${type}?${query}`, search)
  }

  /**
   * Runs a condition, and narrows its matches to those in the chart that this caller may match.
   * Returns the id of the only one, and throws if there are several.
   */
  async #search(
    reading: RequestReading,
    type: string,
    query: string,
    { chart, among, isRepeated, createsNothing }: MatchOptions,
  ): Promise<string | undefined> {
    const searchParams = new URLSearchParams(query)
    if (chart !== undefined && isEmpty(chart)) return undefined
    const isInPatientChart = chart !== undefined && !chart.isInstitutionChart
    if (isInPatientChart) searchParams.append('patient', chart.account)
    // A scan would miss an application's own records that it cannot read, so applications get none.
    const isHospitalsChange = createsNothing && !this.#caller.grant.author
    const scans = isHospitalsChange ? this.#scans : undefined
    const options = { isLocal: true, scans, listsCharts: this.#matchCount >= PROPOSED_MATCHES_MAX }
    const parameters = await parametersOf(type)
    const parsed = parseQuery(type, searchParams, parameters)
    const found = among
      ? await keepMatches(reading, among, parsed, parameters)
      : await findMatches(reading, parsed, parameters, options)
    // A record that did not open must not count as absent.
    reading.requireNoOutage()
    if (isInPatientChart) this.#matchCount += found.length
    // A reference may lead into a merged account, so those count for it. A write has been placed in
    // the chart of its match already, so only that chart counts.
    let accounts = chart === undefined ? undefined : [chart.account]
    if (isRepeated && isInPatientChart) accounts = await this.accounts(chart.account)
    const inChart = found.filter(
      ({ subject }) => accounts === undefined || accounts.includes(toHex(subject)),
    )
    // Duplicates of one provider count as one match, except for a patch or a deletion, which would
    // reach only one of them.
    const distinct = createsNothing ? inChart : withoutTwins(parsed, inChart)
    const eligible = distinct.filter((each) => this.#mayMatch(each))
    // If `#mayMatch` leaves nothing, it is waived for a condition by id, and for the hospital's
    // patch or deletion.
    const isWaived = eligible.length === 0 && (searchParams.has('_id') || isHospitalsChange)
    const readable = (isWaived ? inChart : eligible).map(({ id }) => id)
    // An application also finds its own records that it cannot read, by their tags.
    const ownMatches = new Set(await findOwnMatches(this.#caller, this, parsed, chart))
    const [match, other] = [...readable.filter((id) => !ownMatches.has(id)), ...ownMatches]
    if (other !== undefined) throw severalMatches()
    return match
  }

  /**
   * Whether the caller's condition may match a record. An application's conditions match only its
   * own records, and nobody else's match those. Otherwise it could take an identifier first, and
   * the hospital's conditional create would store nothing.
   */
  #mayMatch({ json, writerAccount }: Served): boolean {
    const { author } = this.#caller.grant
    if (author === undefined) return applicationOf(json) === undefined
    return applicationOf(json) === author.client && author.account === writerAccount
  }

  #once<T>(question: string, ask: () => Promise<T>): Promise<T> {
    if (!this.#answers.has(question)) this.#answers.set(question, ask())
    return this.#answers.get(question) as Promise<T>
  }
}

/** Whether a chart holds at most the patient file from her enrolment. */
const isEmpty = ({ stored: { log, originals } }: OpenChart): boolean =>
  log.head.revision <= 1 && log.chart.entries.every(isBackupCopy) && originals.size === 0
