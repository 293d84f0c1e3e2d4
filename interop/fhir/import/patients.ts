/**
 * Works out which people an import is about, from its Patient resources and all that names one. A
 * group is the mentions found to be one person, and an address is a `Patient/id`.
 */
import { SteleError } from '../../../primitives/error.ts'
import { isPlaceholder, type NumberRoles } from '../patient-numbers.ts'
import {
  comparePersons,
  contradictions,
  fitsDisplay,
  identifierKey,
  joinPersons,
  nameWords,
  EMPTY_PERSON,
  type Person,
} from '../person.ts'
import { areTwoServers, localName } from '../references.ts'
import type { Identifier } from '../search.ts'
import { placeOf, type SourcePosition } from './source.ts'
import type { Warn } from './warnings.ts'

/** One statement about a patient: a Patient resource, a contained one, or a reference. */
export interface Mention {
  readonly kind: 'resource' | 'contained' | 'reference'
  /** What `FhirResource.subject` would call this patient. */
  readonly label: string
  /** `Patient/id`, behind its server where that is told. */
  readonly addresses: readonly string[]
  readonly person: Person
  /** Of a reference that gives nothing but a name. */
  readonly display?: string
  /** The Patient resource of the same bundle, if there is just one. */
  readonly beside?: number
  /** `Patient.link`: other mentions of the same person. */
  readonly links?: readonly { readonly other: number; readonly isMerge: boolean }[]
  /** It says which version it is, so one field may have been corrected. */
  readonly isVersion?: boolean
  readonly place?: SourcePosition & { readonly entry: number }
}

/** One person, with everything that the files say about them. */
export interface PlannedPatient {
  /** Position in the plan's list of patients. */
  readonly index: number
  /** How the files refer to them. Distinct within a plan. */
  readonly reference: string
  readonly identifiers: readonly Identifier[]
  /** Absent if all identifiers are record numbers. */
  readonly roles?: NumberRoles
  /** Full names, such as "Ana Lima". */
  readonly names: readonly string[]
  readonly birthDates: readonly string[]
  /** From `Patient.deceased[x]`. */
  readonly deceased: boolean
  /** The ids of their Patient resources, and those by which others refer to them. */
  readonly sourceIds: readonly string[]
  /** Those of `sourceIds` that `Patient.link` declares to be one person. */
  readonly linkedIds: readonly string[]
  /** False if the files only refer to them. */
  readonly hasResource: boolean
}

export interface ResolvedPatients {
  readonly patients: PlannedPatient[]
  /** For each mention its patient; -1 if it could be one of several. */
  readonly patientOf: Int32Array
  /** Set if two people share an id. */
  readonly conflict: SteleError | undefined
}

/** Holders of one identifier that are compared; more than that and it is a placeholder. */
const HOLDERS_MAX = 8

/** The mentions that were found to be one person: a set in a union-find structure. */
interface Group {
  /** The group that this one was merged into. */
  mergedInto?: Group
  readonly first: Mention
  person: Person
  addresses: readonly string[]
  /** The addresses that `Patient.link` joins. */
  linked: readonly string[]
}

/**
 * Groups mentions into people: Patient resources first, then links, ids and identifiers, and bare
 * names last. With `isPart`, the export has more patients than these mentions show.
 */
export function resolvePatients(
  mentions: readonly Mention[],
  warn: Warn,
  isPart = false,
): ResolvedPatients {
  return new Resolver(mentions, warn).run(isPart)
}

class Resolver {
  readonly #mentions: readonly Mention[]
  readonly #warn: Warn
  readonly #groupOf: (Group | undefined)[] = []
  readonly #groups: Group[] = []
  readonly #byAddress = new Map<string, Group[]>()
  readonly #byIdentifier = new Map<string, Group[]>()
  readonly #byDescription = new Map<string, Group>()
  #conflict: SteleError | undefined

  constructor(mentions: readonly Mention[], warn: Warn) {
    this.#mentions = mentions
    this.#warn = warn
  }

  /**
   * Assigns each mention to a group, the surest evidence first. The order of the passes matters.
   */
  run(isPart: boolean): ResolvedPatients {
    const mentions = this.#mentions
    mentions.forEach((mention, at) => {
      if (mention.kind === 'resource') this.#groupOf[at] = this.#addResource(mention)
    })
    // Links first: an identifier that two merged patients share names one person.
    mentions.forEach((mention, at) => {
      for (const { other } of mention.links ?? []) this.#assignById(other)
      this.#followLinks(mention, at)
    })
    // A reference with both an id and an identifier joins those that have only one of them.
    mentions.forEach(({ addresses, person }, at) => {
      if (addresses.length > 0 && person.identifiers.length > 0) this.#assignById(at)
    })
    mentions.forEach((_, at) => this.#assignById(at))
    const candidates = this.#groups.filter(({ mergedInto }) => mergedInto === undefined)
    mentions.forEach((mention, at) => {
      if (!isPart && mention.kind !== 'resource' && hasOnlyDemographics(mention)) {
        this.#groupOf[at] = this.#findByName(mention, candidates)
      }
    })
    return this.#result()
  }

  /** Gives a mention its group by its id or identifier, unless it has neither or has a group. */
  #assignById(at: number): void {
    const mention = this.#mentions[at]!
    if (hasOnlyDemographics(mention) || this.#groupOf[at] !== undefined) return
    this.#groupOf[at] = this.#findOrCreate(mention)
  }

  /**
   * Adds a Patient resource, and merges it with those that have its id or identifier and agree with
   * it.
   */
  #addResource(mention: Mention): Group {
    const group = this.#create(mention)
    if (mention.person.birthDates.some((date) => !/^\d{4}(?:-\d\d){0,2}$/.test(date))) {
      const message = `the birthDate of ${mention.label} is not YYYY-MM-DD, so it is compared as plain text`
      this.#warn({ kind: 'birth-date', message, ...placeOf(mention.place ?? {}) })
    }
    this.#mergeById(group, mention)
    this.#mergeByIdentifier(group, mention)
    // Health cards have neither id nor identifier, so their name and birth date decide.
    if (hasOnlyDemographics(mention)) {
      const namesake = this.#findByDemographics(mention, () => group)
      merge(namesake, group)
    }
    this.#index(group, mention)
    return group
  }

  /**
   * Merges the groups that have the mention's id, or records a conflict if they contradict it.
   * Between two versions, one field may be corrected.
   */
  #mergeById(group: Group, mention: Mention): void {
    for (const other of this.#withAddress(mention)) {
      const differing = contradictions(comparePersons(other.person, mention.person))
      const differencesMax = mention.isVersion && other.first.isVersion ? 1 : 0
      if (differing.length <= differencesMax) merge(other, group)
      else this.#conflict ??= sameIdError(mention, other.first, differing)
    }
  }

  /**
   * Merges the groups that have the mention's identifier, if no field contradicts that. If both
   * have an id, their name or birth date must also agree. Placeholders and shared numbers count
   * only if there is no other.
   */
  #mergeByIdentifier(group: Group, mention: Mention): void {
    const { identifiers, roles } = mention.person
    const sharedKeys = new Set(roles?.shared.map(identifierKey))
    const personalIdentifiers = identifiers.filter(
      (each) => !isPlaceholder(each) && !sharedKeys.has(identifierKey(each)),
    )
    for (const other of this.#withIdentifier(
      personalIdentifiers.length > 0 ? personalIdentifiers : identifiers,
    )) {
      if (root(other) === root(group)) continue
      const likeness = comparePersons(other.person, root(group).person)
      const hasNoId = mention.addresses.length === 0 || other.addresses.length === 0
      const isConfirmed = hasNoId || likeness.name === true || likeness.birthDate === true
      if (isConfirmed && contradictions(likeness).length === 0) merge(other, group)
    }
  }

  /**
   * Returns the group that an id or an identifier names, and adds the mention to it. The group is
   * new if nobody has that id or identifier, and there is none if several do.
   */
  #findOrCreate(mention: Mention): Group | undefined {
    const fits = (other: Group): boolean => {
      if (mention.kind === 'reference') return true
      return contradictions(comparePersons(other.person, mention.person)).length === 0
    }
    let matches = this.#withAddress(mention)
    if (matches.length === 0)
      matches = this.#withIdentifier(mention.person.identifiers).filter(fits)
    if (matches.length > 1) return undefined
    const group = matches[0] ?? this.#create(mention)
    // What a Patient resource says is not extended by what others say about it.
    const hasResource = group.first.kind === 'resource'
    if (!hasResource) group.person = joinPersons(group.person, mention.person)
    group.addresses = union(group.addresses, mention.addresses)
    this.#index(group, { ...mention, person: hasResource ? EMPTY_PERSON : mention.person })
    return group
  }

  /**
   * Finds the person of a mention that has only a name. A name is enough to confirm the only
   * candidate, and never to choose among several.
   */
  #findByName(mention: Mention, candidates: readonly Group[]): Group | undefined {
    const inSameBundle = mention.beside === undefined ? undefined : this.#groupOf[mention.beside]
    if (inSameBundle === undefined && candidates.length > 1) return undefined
    const candidate = inSameBundle ?? candidates[0]
    if (candidate !== undefined && mayDescribe(mention, root(candidate).person)) return candidate
    return this.#findByDemographics(mention, () => this.#create(mention))
  }

  /**
   * Merges the patients that `Patient.link` joins. If their names or birth dates differ, a merge
   * link still counts, with a warning, and a "seealso" link does not.
   */
  #followLinks({ links = [], label, place = { entry: 0 } }: Mention, at: number): void {
    for (const { other, isMerge } of links) {
      const one = this.#groupOf[at]
      const linked = this.#groupOf[other]
      if (one === undefined || linked === undefined) continue
      const { name, birthDate } = comparePersons(root(one).person, root(linked).person)
      if (name === false || birthDate === false) {
        // Some systems use "seealso" for relatives.
        if (!isMerge) continue
        const differingFields = name === false ? 'names' : 'birth dates'
        const message =
          `${label} and ${this.#mentions[other]!.label} count as one person because ` +
          `Patient.link merges them, although their ${differingFields} differ`
        this.#warn({ kind: 'merged', message, ...placeOf(place) })
      }
      const group = merge(one, linked)
      const linkedAddresses = [
        ...this.#mentions[at]!.addresses,
        ...this.#mentions[other]!.addresses,
      ]
      group.linked = union(group.linked, linkedAddresses)
    }
  }

  #create(mention: Mention): Group {
    const group = {
      first: mention,
      person: mention.person,
      addresses: mention.addresses,
      linked: [],
    }
    this.#groups.push(group)
    return group
  }

  /**
   * Finds the group with the same names and birth date, or registers the one that `create` gives.
   */
  #findByDemographics({ person }: Mention, create: () => Group): Group {
    const names = person.names.map(({ text }) => nameWords(text).sort())
    if (names.length === 0) return create()
    const key = JSON.stringify([names, person.birthDates])
    if (!this.#byDescription.has(key)) this.#byDescription.set(key, create())
    return this.#byDescription.get(key)!
  }

  /** Makes a group findable under the ids and identifiers of a mention. */
  #index(group: Group, { addresses, person }: Mention): void {
    const add = (map: Map<string, Group[]>, key: string): void => {
      const holders = map.get(key)
      if (holders === undefined) map.set(key, [group])
      else if (holders.length < HOLDERS_MAX && !holders.map(root).includes(root(group))) {
        holders.push(group)
      }
    }
    for (const address of addresses) add(this.#byAddress, localName(address))
    for (const identifier of person.identifiers) {
      add(this.#byIdentifier, identifierKey(identifier))
      // A search without a system matches the value in any system.
      add(this.#byIdentifier, identifierKey({ system: '', value: identifier.value }))
    }
  }

  /** The groups that have one of the mention's ids, unless they have it on another server. */
  #withAddress({ addresses }: Mention): Group[] {
    const matches = addresses.flatMap((address) => {
      const isElsewhere = (other: string): boolean =>
        localName(other) === localName(address) && areTwoServers(other, address)
      const holders = (this.#byAddress.get(localName(address)) ?? []).map(root)
      return holders.filter((holder) => !holder.addresses.some(isElsewhere))
    })
    return [...new Set(matches)]
  }

  #withIdentifier(identifiers: readonly Identifier[]): Group[] {
    const matches = identifiers.flatMap((each) => this.#byIdentifier.get(identifierKey(each)) ?? [])
    return [...new Set(matches.map(root))]
  }

  /** Turns the remaining groups into patients. A label that an earlier one has gets a number. */
  #result(): ResolvedPatients {
    const groups = this.#groups.filter(({ mergedInto }) => mergedInto === undefined)
    const indexes = new Map(groups.map((group, index) => [group, index]))
    const usedLabels = new Set<string>()
    const idsOf = (addresses: readonly string[]): string[] => [
      ...new Set(addresses.map((address) => localName(address).replace(/^Patient\//, ''))),
    ]
    const patients = groups.map(({ first, person, addresses, linked }, index) => {
      const isTaken = usedLabels.has(localName(first.label))
      usedLabels.add(localName(first.label))
      return {
        index,
        reference: isTaken ? `${first.label} (${index + 1})` : first.label,
        identifiers: person.identifiers,
        ...(person.roles && { roles: person.roles }),
        names: person.names.map(({ text }) => text),
        birthDates: person.birthDates,
        deceased: person.deceased === true,
        sourceIds: idsOf(addresses),
        linkedIds: idsOf(linked),
        hasResource: first.kind === 'resource',
      }
    })
    const patientOf = Int32Array.from(this.#mentions, (_, at) => {
      const group = this.#groupOf[at]
      return group === undefined ? -1 : indexes.get(root(group))!
    })
    return { patients, patientOf, conflict: this.#conflict }
  }
}

/**
 * Whether a mention can be of this person: by its display if it has one, or else field by field.
 */
function mayDescribe(mention: Mention, person: Person): boolean {
  if (mention.display !== undefined) return fitsDisplay(mention.display, person)
  return contradictions(comparePersons(person, mention.person)).length === 0
}

/** Whether a mention has neither an id nor an identifier. */
function hasOnlyDemographics({ addresses, person }: Mention): boolean {
  return addresses.length === 0 && person.identifiers.length === 0
}

/** The group that stands for this one after all merges. It also shortens the path there. */
function root(group: Group): Group {
  let top = group
  while (top.mergedInto !== undefined) top = top.mergedInto
  if (top !== group) group.mergedInto = top
  return top
}

/** Merges two groups into the first one's root, and returns that. */
function merge(a: Group, b: Group): Group {
  const survivor = root(a)
  const absorbed = root(b)
  if (survivor === absorbed) return survivor
  absorbed.mergedInto = survivor
  survivor.person = joinPersons(survivor.person, absorbed.person)
  survivor.addresses = union(survivor.addresses, absorbed.addresses)
  survivor.linked = union(survivor.linked, absorbed.linked)
  return survivor
}

function union(a: readonly string[], b: readonly string[]): readonly string[] {
  return b.every((each) => a.includes(each)) ? a : [...new Set([...a, ...b])]
}

function sameIdError(mention: Mention, other: Mention, differing: readonly string[]): SteleError {
  return new SteleError({
    code: 'FHIR_SEVERAL_PATIENTS',
    message: 'two different people have the same Patient id; nothing was stored',
    details: { ...mention.place, differing: differing.join(','), other: other.place },
  })
}
