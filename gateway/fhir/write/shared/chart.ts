/**
 * A chart that a request writes to, as it was when the request read it.
 *
 * A chart's tag key is the secret from which its records' ids and tags are derived. A `ChartRecord`
 * with latest version 0 is one that has not been stored yet.
 */
import { randomBytes } from 'node:crypto'
import { provenCustodian } from '../../../../client/charts/sources.ts'
import { custodyPassed } from '../../../../custodian-api/succession.ts'
import { decodeNote } from '../../../../institution/charts/entry-note.ts'
import {
  entryKeyOf,
  versionsOf,
  type RecordScope,
} from '../../../../institution/charts/record-lookup.ts'
import { instanceOf, typeAndCodes } from '../../../../institution/charts/resource-entry.ts'
import {
  latestVersion,
  readStoredChart,
  StoredChart,
  type ChartRecord,
} from '../../../../institution/charts/stored-chart.ts'
import { withAnswers } from '../../../../institution/core/answers.ts'
import type { Institution } from '../../../../institution/core/institution.ts'
import { retry } from '../../../../institution/core/retry.ts'
import { noteNoErasedCharts } from '../../../../institution/tombstones/consult.ts'
import { collectionRule } from '../../../../institution/writes/collection.ts'
import { keptInstitutionTagKey } from '../../../../institution/writes/institution-chart.ts'
import { equalBytes, fromHex, toHex } from '../../../../primitives/bytes.ts'
import { foldChart, tagsOf } from '../../../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../../../primitives/calls/charts/pack-labels.ts'
import { errorCode } from '../../../../primitives/error.ts'
import { createTagDictionary } from '../../../../privacy/tags.ts'
import type { EarlyLogs } from '../../../core/early-logs.ts'
import { Refusal } from '../../../core/refusal.ts'
import { SOURCE } from '../../ids.ts'
import { patientBeingErased, unknownPatient } from './refusals.ts'

export class OpenChart {
  /** The account, in hex. */
  readonly account: string
  readonly isInstitutionChart: boolean
  readonly tagKey: Uint8Array
  readonly scope: RecordScope
  readonly stored: StoredChart
  readonly institution: Institution

  constructor(institution: Institution, stored: StoredChart, tagKey: Uint8Array) {
    const { subject } = stored.log.chart
    this.institution = institution
    this.account = toHex(subject)
    this.isInstitutionChart = equalBytes(subject, institution.client.signer().id)
    this.tagKey = tagKey
    this.scope = { subject, tags: createTagDictionary(tagKey), source: SOURCE }
    this.stored = stored
  }

  /**
   * Reads a chart and its tag key. Refuses an account whose chart this institution does not keep,
   * or that is being erased. `knownKey` and `early` save calls that the request has made already.
   */
  static async open(
    institution: Institution,
    account: string,
    knownKey?: Uint8Array,
    early?: EarlyLogs,
  ): Promise<OpenChart> {
    const { client, custodian } = institution
    const subject = fromHex(account)
    const isInstitutionChart = equalBytes(subject, client.signer().id)
    const tagKey = await (isInstitutionChart
      ? keptInstitutionTagKey(institution, subject)
      : (knownKey ?? retry(client, () => custodian.tagKey(subject))))
    if (tagKey === undefined && !isInstitutionChart) throw unknownPatient()
    if (tagKey === undefined) {
      const message = "the custodian has lost the directory's tag key; restore or recover it"
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
    }
    const prefetched = early?.current(account)
    const log = await prefetched?.log
    const tombstones = await prefetched?.tombstones
    if (tombstones?.length === 0) noteNoErasedCharts(institution, subject)
    const [stored] = await Promise.all([
      readStoredChart(institution, subject, log),
      // Fetch the patient's limits on collection meanwhile, since the check will need them.
      isInstitutionChart ? undefined : collectionRule(institution, subject),
    ]).catch(async (error: unknown) => {
      if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
      // Custody may have passed a moment ago. The sender must then keep its data, so it is told
      // that, and not that the patient is unknown.
      const custodianMember = await provenCustodian(client, institution.member, {})
      throw custodianMember === institution.member
        ? unknownPatient()
        : custodyPassed(custodianMember)
    })
    if (stored.log.head.erased || stored.log.chart.isClosed) throw patientBeingErased()
    return new OpenChart(institution, stored, tagKey)
  }

  /** Stands in for the chart of a patient who is enrolled only once the request has passed. */
  static empty(institution: Institution, account: string): OpenChart {
    const head = { revision: 0, bytes: 0, pending: null, erased: false }
    const log = { head, rows: [], chart: foldChart(fromHex(account), []), originals: 0 }
    const tagKey = new Uint8Array(randomBytes(32))
    return new OpenChart(institution, new StoredChart(institution, log, []), tagKey)
  }

  /**
   * Derives the record for a name such as `Condition/7`. Its id is keyed, and differs for each
   * patient.
   */
  deriveRecord(name: string): ChartRecord {
    return this.stored.byId(idInChart(this.scope.subject, entryKeyOf(this.scope, name)))
  }

  /** The record that was stored under a name, if there is one. */
  named(name: string): ChartRecord | undefined {
    const chartRecord = this.deriveRecord(name)
    return latestVersion(chartRecord) > 0 ? chartRecord : undefined
  }

  /** The live record that an `instance` tag names, however it was stored. */
  tagged(name: string): ChartRecord | undefined {
    if (this.stored.log.chart.entries.length === 0) return undefined
    return this.stored.byTag(this.scope.tags.tagOf(instanceOf(name)))
  }

  /** The record with this id, if it holds a resource of this type. */
  async ofType(type: string, id: string): Promise<ChartRecord | undefined> {
    const found = this.stored.byId(fromHex(id))
    if (latestVersion(found) === 0) return undefined
    // A record in format 2 has packed versions. One in format 1 has its tags in its sections.
    const newest = found.packed.at(-1)
    const tags = newest
      ? tagsOf(newest).map(toHex)
      : (await versionsOf(this.institution.client, found.record))
          .slice(-1)
          .flatMap(({ sections }) => sections.flatMap((section) => section.tags))
    const wanted = toHex(this.scope.tags.tagOf(typeAndCodes(type, [])[0]!))
    return tags.includes(wanted) ? found : undefined
  }

  /** `meta.lastUpdated` of the newest version, if it has one. */
  async readChangedMs({ packed }: ChartRecord): Promise<number | undefined> {
    const entry = packed.at(-1)
    if (entry === undefined) return undefined
    const note = await this.stored.noteOf(entry)
    if (note === undefined) return undefined
    const changedMs = decodeNote(note)?.changedMs
    return changedMs === undefined || changedMs === null ? undefined : Number(changedMs)
  }
}

/** The charts of one check, each read once. Hold a chart's lock before opening it for a write. */
export class OpenCharts {
  readonly #institution: Institution
  readonly #early: EarlyLogs | undefined
  readonly #charts = new Map<string, Promise<OpenChart>>()

  constructor(institution: Institution, early?: EarlyLogs) {
    this.#early = early
    this.#institution = withAnswers(institution)
  }

  open(account: string, tagKey?: Uint8Array): Promise<OpenChart> {
    if (!this.#charts.has(account))
      this.#charts.set(account, OpenChart.open(this.#institution, account, tagKey, this.#early))
    return this.#charts.get(account)!
  }

  /** Adds an empty chart for a patient who is not enrolled yet. */
  addEmpty(account: string): void {
    this.#charts.set(account, Promise.resolve(OpenChart.empty(this.#institution, account)))
  }
}
