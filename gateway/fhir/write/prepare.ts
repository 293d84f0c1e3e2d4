/** Turns writes into checked resources for each chart. It stores only the levels of refused ones. */
import { textAt } from '../../../clinical/json.ts'
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { isForInstitutionChart } from '../../../institution/writes/institution-chart.ts'
import { previewChart } from '../../../institution/ingest/import-preview.ts'
import type { WrittenResource } from '../../../institution/writes/pack-import.ts'
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { atLeast, TaggedChart } from '../../../institution/charts/tagged-chart.ts'
import { AFFECTED_TYPES, lateAmong } from '../../../institution/ingest/store-fhir.ts'
import type { StoredVersion } from '../../../institution/charts/version-rules.ts'
import type { FhirResource } from '../../../interop/fhir/fhir-resource.ts'
import { listedIn } from '../../../interop/fhir/originals.ts'
import type { PlannedResource } from '../../../interop/fhir/plan.ts'
import { recognise } from '../../../interop/fhir/record.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import type { Author } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, type Refusal } from '../../core/refusal.ts'
import { identifierTagsOf, orderTagsOf, ownerTagsOf } from './app-marks.ts'
import { OpenCharts, type OpenChart } from './chart.ts'
import type { ChosenIds } from './chosen-ids.ts'
import type { Change } from './commit.ts'
import type { Homed } from './homes.ts'
import { labellerOf } from '../../core/labeller.ts'
import { labelDrafts, type WriteDraft } from './labels.ts'
import type { Lookups } from './lookups.ts'
import type { PatientTarget } from './patients.ts'
import { resolveReferences } from './references.ts'
import { noPatient, notCollected, recordClosed, recordErased, writtenTwice } from './refusals.ts'
import { rewrite } from './rewrite.ts'
import { conditionNameOf, identifierNames, type Siblings } from './siblings.ts'
import { conditionTagsOf, findTarget, lastingNames, type WriteTarget } from './targets.ts'
import { refusing, type Write } from './write.ts'
import { keepLevels } from './left-out.ts'

const AT_ONCE = 8

export interface PrepareParts {
  /** May mark the write's resource, or throw its refusal. */
  readonly checkReplaced?:
    | ((write: Write, targets: readonly WriteTarget[]) => Promise<void>)
    | undefined
  readonly context: GatewayContext
  readonly lookups: Lookups
  readonly ids: ChosenIds
  readonly siblings: Siblings
  readonly patients: ReadonlyMap<Write, PatientTarget>
  readonly security: readonly unknown[]
  readonly takesAnyId: boolean
  readonly by: Authorship
  /** Set if an application writes. It lowers no level, and changes no other record. */
  readonly author: Author | undefined
  /** The writes are the entries of one document. */
  readonly isDocument: boolean
  /** One refusal stops all writes. */
  readonly isAtomic: boolean
}

/** Each step gives some writes their `refusal`, and then returns false. */
export class Preparation {
  readonly targets = new Map<Write, WriteTarget[]>()
  readonly drafts = new Map<WriteTarget, WriteDraft>()
  readonly warnings = new Map<Write, Set<string>>()
  readonly changes: Change[] = []
  /** The targets that get a new version. */
  readonly #changed = new Set<WriteTarget>()
  readonly #homed: readonly Homed[]
  readonly #parts: PrepareParts
  readonly #charts: OpenCharts

  constructor(
    homed: readonly Homed[],
    parts: PrepareParts,
    charts = new OpenCharts(parts.context.institution),
  ) {
    this.#charts = charts
    this.#homed = homed
    this.#parts = parts
    for (const { account, isProvisional } of parts.patients.values()) {
      if (isProvisional) charts.addEmpty(account)
    }
  }

  /** Assigns the ids, and rewrites the references. `isDry` only finds what would be refused. */
  async draft({ isDry = false } = {}): Promise<boolean> {
    const { lookups, siblings, patients, takesAnyId, context } = this.#parts
    const keepsPatient = (write: Write): boolean => patients.get(write)!.keeps
    await this.#forEach(async (homed) => {
      const found: WriteTarget[] = []
      for (const account of homed.homes) {
        const chart = await this.#charts.open(account, lookups.tagKeys.get(account))
        found.push(await findTarget(homed, chart, { lookups, takesAnyId, keepsPatient }))
      }
      const { write } = homed
      await this.#parts.checkReplaced?.(write, found)
      if (found[0]!.keeps && write.condition === undefined)
        this.warn(write, `it exists, and stays as it is without the scope ${write.type}.u`)
      this.targets.set(write, found)
    })
    if (!this.#isClean()) return false
    this.#separateRepeats()

    const { client } = context.institution
    const lastUpdated = new Date(client.nowMs()).toISOString()
    const institutionChart = (): Promise<OpenChart> => this.#charts.open(toHex(client.signer().id))
    const parts = { siblings, lookups, targets: this.targets, institutionChart, warn: this.warn }
    await this.#forEach(async ({ write }) => {
      for (const target of this.targets.get(write)!.filter(({ keeps }) => !keeps)) {
        const { chart, place } = target
        const id = write.patches?.source?.sourceId ?? target.id
        const replacements = await resolveReferences(target, parts)
        if (isDry) continue
        this.drafts.set(target, {
          ...rewrite(write.resource, { id, lastUpdated }, replacements),
          write,
          judgedFiles: replacements.judgedFiles,
          account: chart.account,
          record: toHex(place.record),
          otherNames: chart.isInstitutionChart
            ? lastingNames(write, chart)
            : (write.businessNames ?? []),
        })
      }
    })
    await this.#refuseErased()
    if (this.#isClean()) await this.#dropLate()
    return this.#isClean()
  }

  /** Labels the drafts, and asks of each chart whether it takes them; or only of `accounts`. */
  async check(accounts?: ReadonlySet<string>): Promise<boolean> {
    const targets = this.#allTargets().filter((target) => this.drafts.has(target))
    const drafts = targets.map((target) => this.drafts.get(target)!)
    const planned = labelDrafts(drafts, this.#parts.security, labellerOf(this.#parts.context))
    if (planned === undefined) return false
    const written = []
    for (const [at, target] of targets.entries()) {
      const aliasMemo = await this.#parts.ids.memoOf(target, this.targets.get(target.homed.write)!)
      const resource = this.#asWritten(planned[at]!, target)
      written.push({ target, resource: aliasMemo ? { ...resource, aliasMemo } : resource })
    }
    const all = await this.#withoutResent(written)
    const writeOf = ({ entry }: FhirResource): Write => targets[entry]!.homed.write
    const refuse = (resource: FhirResource, refusal: Refusal): void =>
      void (writeOf(resource).refusal ??= refusal)

    const byChart = [...groupBy(all, ({ target }) => target.chart)].filter(
      ([{ account }]) => accounts?.has(account) ?? true,
    )
    await forEachBounded(byChart, AT_ONCE, ([chart, list]) => {
      const resources = list.map(({ resource }) => resource)
      return refusing(resources.map(writeOf), async () => {
        const preview = await previewChart(chart.institution, chart.stored, chart.scope, resources)
        for (const each of chart.isInstitutionChart ? resources : []) {
          if (!isForInstitutionChart(each)) refuse(each, noPatient(SENSITIVE_PROVIDER))
        }
        for (const each of preview.refused) refuse(each, notCollected())
        for (const { resource, state } of preview.closed) refuse(resource, recordClosed(state))
        const entries = new Set(preview.versions.map(({ known }) => known.resource.entry))
        const changed = resources.filter(({ entry }) => entries.has(entry))
        for (const each of changed) {
          this.#changed.add(targets[each.entry]!)
          const isReplacing = latestVersion(targets[each.entry]!.place) > 0 && !writeOf(each).isCopy
          if (isReplacing && !this.#parts.lookups.mayUpdate(each.resourceType))
            refuse(each, forbidden(`the token lacks the scope ${each.resourceType}.u`))
        }
        this.changes.push({
          chart,
          resources,
          changed,
          mayBeSplit: preview.mayBeSplit,
          mayFollow: (each) =>
            entries.has(each.entry) &&
            writeOf(each).ifMatch === undefined &&
            writeOf(each).ifNoneMatch === undefined &&
            (writeOf(each).isUpdate || each.joins !== undefined),
          onReplaced: ({ entry }) =>
            this.#keep(targets[entry]!, 'a concurrent write has replaced it'),
        })
      })
    })
    await keepLevels(all, this.#parts)
    return this.#isClean()
  }

  /** Refuses new versions of erased records. Their levels still reach the records that cite them. */
  async #refuseErased(): Promise<void> {
    const erased = this.#allTargets().filter(({ isErased }) => isErased)
    if (erased.length === 0) return
    const { security, context } = this.#parts
    const planned = labelDrafts([...this.drafts.values()], security, labellerOf(context)) ?? []
    for (const { homed } of erased) homed.write.refusal = recordErased()
    const targets = [...this.drafts.keys()]
    const writes = planned.map((each, at) => ({
      target: targets[at]!,
      resource: this.#asWritten(each, targets[at]!),
    }))
    await keepLevels(writes, this.#parts)
  }

  /** Call it after `check`, and before the commit. */
  rememberIds(): Promise<void> {
    return this.#parts.ids.remember(this.targets.values(), this.#changed)
  }

  readonly warn = (write: Write, message: string): void => {
    this.warnings.set(write, (this.warnings.get(write) ?? new Set<string>()).add(message))
  }

  /** Another program may write after the check. Then nothing is stored in that chart. */
  #asWritten(resource: PlannedResource, target: WriteTarget): PlannedResource & WrittenResource {
    const { write } = target.homed
    const { author, lookups } = this.#parts
    const joins = write.type === 'Patient' && target.place.packed.at(-1)?.state === 'live'
    // A level may have come from a bundle or an importer's option, which the content does not show.
    const { stored, scope } = target.chart
    const keepsLevel = write.patches || write.isCopy || author
    const floor = keepsLevel
      ? new TaggedChart(stored, scope).levelUnder(resource.name)
      : write.inExport?.floor
    const writerTags = author
      ? [...ownerTagsOf(author), ...identifierTagsOf(write.type, write.resource)]
      : conditionTagsOf(write)
    return {
      ...(floor ? atLeast(resource, floor) : resource),
      ...(write.inExport &&
        !keepsLevel && { stayCopy: write.inExport.hasStayCopy ? resource.stayCopy : undefined }),
      ...(joins && { joins: write.isUpdate ? 'update' : 'create' }),
      ...(this.#parts.isDocument &&
        write.type === 'Composition' && { madeInto: this.#entriesOf(target) }),
      by: this.#parts.by,
      sentUpdated: textAt(write.resource, 'meta.lastUpdated'),
      moreTags: [...writerTags, ...orderTagsOf(write.resource)],
      mayChange: AFFECTED_TYPES.filter((type) => !author && lookups.mayUpdate(type)),
      onlyAfter: latestVersion(target.place),
    }
  }

  /** Its narrative may show any entry. A visit counts only if a section lists it. */
  #entriesOf(composition: WriteTarget): string[] {
    const entries = this.#allTargets().map(({ homed, id }) => `${homed.write.type}/${id}`)
    return [
      ...listedIn(this.drafts.get(composition)!.resource)!,
      ...entries.filter((name) => !/^(?:Composition|Encounter|EpisodeOfCare)\//.test(name)),
    ]
  }

  /** With If-Match, the caller knows the version that it replaces. */
  async #dropLate(): Promise<void> {
    const all = [...this.drafts]
      .filter(([, { write }]) => write.ifMatch === undefined)
      .map(([target, { resource }]) => ({ target, place: target.place, resource }))
    const byChart = [...groupBy(all, ({ target }) => target.chart)]
    await forEachBounded(byChart, AT_ONCE, async ([{ institution, scope }, list]) => {
      for (const { target } of await lateAmong(institution, scope, list))
        this.#keep(target, 'it does not replace the stored version, which stays')
    })
  }

  #keep(target: WriteTarget, warning: string): void {
    const { write } = target.homed
    const kept = (each: WriteTarget): WriteTarget =>
      each === target ? { ...each, keeps: true } : each
    this.targets.set(write, this.targets.get(write)!.map(kept))
    this.drafts.delete(target)
    this.warn(write, warning)
  }

  /** A create that is sent again must not undo an update that came after it. */
  async #withoutResent<T extends { target: WriteTarget; resource: FhirResource }>(
    all: T[],
  ): Promise<T[]> {
    const creates = all.filter(({ target }) => !target.homed.write.isUpdate)
    for (const { target, resource } of creates) {
      const { chart, place } = target
      if (latestVersion(place) < 2) continue
      const { live } = chart.stored.compare(chart.scope, place, recognise([resource])[0]!)
      if (!(await isSuperseded(live))) continue
      this.#keep(target, 'it was stored before and has been updated since; the update stays')
    }
    return all.filter(({ target }) => this.drafts.has(target))
  }

  /** Exports often repeat a practitioner, so the first copy counts. Other repeats are refused. */
  #separateRepeats(): void {
    const first = new Map<string, WriteTarget>()
    for (const target of this.#allTargets()) {
      const { chart, place, homed } = target
      const { write } = homed
      const condition = conditionNameOf(write)
      const inChart = (name: string): string => `${chart.account} ${name}`
      const names = [
        toHex(place.record),
        ...(chart.isInstitutionChart ? lastingNames(write, chart) : []),
        ...(condition === undefined ? [] : [inChart(condition)]),
      ]
      const earlier = names.flatMap((name) => first.get(name) ?? [])[0]
      const isNew = latestVersion(place) === 0
      if (earlier === undefined || (!isNew && earlier.id !== target.id)) {
        // A later condition may ask for another identifier of this resource.
        const offered = condition === undefined ? [] : identifierNames(write).map(inChart)
        for (const name of [...names, ...offered]) first.set(name, target)
      } else if (chart.isInstitutionChart || (!write.isUpdate && write.condition !== undefined)) {
        const own = this.targets.get(write)!
        this.targets.set(write, own.with(own.indexOf(target), { ...earlier, homed, keeps: true }))
        if (contentOf(write) !== contentOf(earlier.homed.write))
          this.warn(write, `an earlier entry is the same ${write.type}, and was stored instead`)
      } else write.refusal = writtenTwice()
    }
  }

  #allTargets(): WriteTarget[] {
    return this.#homed.flatMap(({ write }) => this.targets.get(write)!)
  }

  #forEach(step: (homed: Homed) => Promise<void>): Promise<void> {
    return forEachBounded(this.#homed, AT_ONCE, (each) => refusing([each.write], () => step(each)))
  }

  #isClean(): boolean {
    return this.#homed.every(({ write }) => write.refusal === undefined)
  }
}

/** Whether an earlier version has the same content, and the newest has not. */
async function isSuperseded(versions: readonly StoredVersion[]): Promise<boolean> {
  if ((await versions.at(-1)?.isSame()) !== false) return false
  for (const each of versions) if (await each.isSame()) return true
  return false
}

const SENSITIVE_PROVIDER = 'it refers to sensitive data, so it cannot go into the directory'

const contentOf = ({ resource }: Write): string => JSON.stringify({ ...resource, id: undefined })
