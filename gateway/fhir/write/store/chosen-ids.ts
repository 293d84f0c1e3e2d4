/**
 * Records the ids that a request's caller chose: as aliases at the gateway, and as sealed memos in
 * the charts, from which `AliasRecovery` can rebuild them. A memo travels in its record's
 * descriptor, so it costs no further transaction and is erased with the record.
 *
 * A memo is an encrypted copy of one alias. An alias is one-way if the record is served under it,
 * but the alias does not lead to that record.
 */
import { randomBytes } from 'node:crypto'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { appendEntries, changeChart } from '../../../../institution/writes/chart-writes.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { markEntry, markRecord } from '../../../rollback/mark-entries.ts'
import { seal } from '../../../rollback/sealed.ts'
import { Aliases, type Alias, type AliasMemo } from '../../aliases.ts'
import type { Patients } from '../patients/find-patient.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import type { Lookups } from '../shared/lookups.ts'
import { unfiledEntryToDrop, type WriteTarget } from '../shared/targets.ts'

interface Chosen extends Required<Alias> {
  readonly target: WriteTarget
  readonly isNew: boolean
}

export class ChosenIds {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #lookups: Lookups
  readonly #patients: Patients
  #memoKey: Promise<Uint8Array> | undefined

  constructor({ context, caller, lookups }: AdmittedRequest, patients: Patients) {
    this.#patients = patients
    this.#context = context
    this.#caller = caller
    this.#lookups = lookups
  }

  /**
   * Seals the memo of a target's chosen id, if it has one. `all` holds the targets of the same
   * write. A known alias gets a memo too, because the request that brought it may have failed
   * before its record was stored.
   */
  async sealMemo(target: WriteTarget, all: readonly WriteTarget[]): Promise<string | undefined> {
    const chosen = await this.#chosenFor(target, all)
    return chosen && this.#seal(chosen, target.chartRecord.record)
  }

  /**
   * Stores the new aliases. This comes before the resources, so that no acknowledged or journalled
   * resource lacks its alias.
   */
  async remember(
    targets: Iterable<readonly WriteTarget[]>,
    changed: ReadonlySet<WriteTarget>,
  ): Promise<void> {
    const added: Chosen[] = []
    for (const all of targets) {
      for (const target of all) {
        const chosen = await this.#chosenFor(target, all)
        if (chosen?.isNew) added.push(chosen)
      }
    }
    if (added.length === 0) return
    await this.#storeMemos(added.filter(({ target }) => !changed.has(target)))
    const aliases = added.map(({ type, alias, id, isOneWay }) => ({ type, alias, id, isOneWay }))
    await this.#context.service(Aliases).setAll(this.#caller, aliases)
  }

  /** Returns the alias that a write gives its record, unless it has none or the id is taken. */
  async #chosenFor(target: WriteTarget, all: readonly WriteTarget[]): Promise<Chosen | undefined> {
    const { write, unfiled } = target.placed
    const { type, id: alias } = write
    const { id, chartRecord } = target
    // Each chart's copy from the catalogue is served under the id by which it was cited.
    const isOneWay = unfiled !== undefined && unfiledEntryToDrop(target.placed) === undefined
    // An ordinary alias can lead to only one record, so only the write's first target gets it.
    if (alias === undefined || alias === id || (!isOneWay && target !== all[0])) return undefined
    const lookups = this.#lookups
    const chosen = { type, alias, id, isOneWay, target, isNew: true }
    if (isOneWay) return latestVersion(chartRecord) === 0 ? chosen : undefined
    if (this.#patients.get(write)?.hidesSharedAlias || (await lookups.isFree(chosen))) return chosen
    // The id is taken. That is fine if it is the caller's alias of this very record.
    const isOwn =
      (await lookups.alias(type, alias)) === id && !(await lookups.isShared(type, alias))
    return isOwn ? { ...chosen, isNew: false } : undefined
  }

  /**
   * Stores memos as internal entries, for unchanged records that have no new version to carry them.
   */
  async #storeMemos(all: readonly Chosen[]): Promise<void> {
    for (const [chart, list] of Map.groupBy(all, ({ target }) => target.chart)) {
      const { institution, scope, account } = chart
      const made = await Promise.all(
        list.map(async (each) => {
          const record = markRecord(scope.subject, randomBytes(12))
          return markEntry(record, { aliasMemo: await this.#seal(each, record, each.id) })
        }),
      )
      // The writes of a group share the chart's lock, so this needs a lock of its own.
      await this.#context.locks.run(`alias memos ${account}`, () =>
        changeChart(institution, scope.subject, (stored) => {
          const entries = made.filter(({ record }) => latestVersion(stored.byId(record)) === 0)
          return appendEntries(institution, stored, { kinds: [], entries, onStored() {} })
        }),
      )
    }
  }

  async #seal({ type, alias, isOneWay }: Chosen, record: Uint8Array, id?: string): Promise<string> {
    const aliases = this.#context.service(Aliases)
    const memo: AliasMemo = [aliases.spaceOf(this.#caller), type, alias, isOneWay]
    this.#memoKey ??= aliases.memoKey()
    return seal(await this.#memoKey, record, id ? [...memo, id] : memo)
  }
}
