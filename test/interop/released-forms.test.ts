// Goal: whatever a converter maps, its resources reduce to exactly what each release stored. The
// sources fill every field, and the expected resources come from the released converters.
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { convertCcda } from '../../interop/ccda/convert.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { isReusable } from '../../institution/tombstones/fingerprints.ts'
import { isEqual } from '../../interop/updates/elements.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import type { Resource } from '../../interop/updates/view.ts'
import {
  COMMITS,
  convertSource,
  FILLED_SOURCES,
  formsFileOf,
  type Converted,
} from '../helpers/inputs/filled-sources.ts'

const ADVICE = `A converter no longer gives what a release stored for the same source. Take each new
element out again, and give each changed one its earlier value, with a reduction in TO_0_6_0 of
interop/updates/identity-form.ts. Keep the order of the elements, and the key that a converter passes
to Chart.add. For a resource that is new or no longer made, see ADDED_OR_DROPPED in this test. Never
regenerate or edit the expected values: hospitals hold hashes of exactly these forms, for erased
records whose content is gone. With any other form, an erased record returns when its source is sent
again, or a live one is stored twice.`.replaceAll('\n', ' ')
const SHOWN_MAX = 20
/**
 * The resources that a source newly gives, or no longer gives, such as `RDS^O13: MedicationDispense`.
 * No reduction can undo that. List one only with a test which shows that erased content stays out,
 * as `withImplants` in institution/tombstones/consult.ts keeps out the Device of an erased Procedure.
 * visits-and-notes.test.ts shows it for the mentions of a visit.
 */
const ADDED_OR_DROPPED: readonly string[] = ['C-CDA: Encounter', 'RDS^O13: MedicationDispense']
/** Release 0.4.0 read fewer columns of a table, and no reduction can tell which. See ADR 0173. */
const hasNoReduction = (source: string, version: string): boolean =>
  version === '0.4.0' && source.startsWith('C-CDA with dose columns')

const today = new Map(
  [...FILLED_SOURCES].map(([name, text]) => [
    name,
    convertSource(text, { convertCcda, convertMessage }),
  ]),
)
const readReleased = (commit: string): Record<string, Converted> =>
  JSON.parse(gunzipSync(readFileSync(formsFileOf(commit))).toString())

const show = (value: unknown): string => JSON.stringify(value)?.slice(0, 100) ?? 'absent'
const isNested = (value: unknown): value is Resource => typeof value === 'object' && value !== null

/** Describes each element that differs. Their order counts, because ids are hashes of the JSON. */
function compare(path: string, found: unknown, stored: unknown): string[] {
  if (isEqual(found, stored)) return []
  if (!isNested(found) || !isNested(stored))
    return [`${path} is ${show(found)}, and was ${show(stored)}`]
  const inner = Object.keys({ ...found, ...stored }).flatMap((name) =>
    compare(`${path}.${name}`, found[name], stored[name]),
  )
  return inner.length > 0 ? inner : [`${path} has its elements in another order`]
}

/** Keeps what is hashed. A patient, a doctor or a drug has no fingerprint, and `meta` is in none. */
function hashedPart({ meta: _meta, ...resource }: Resource): Resource {
  return isReusable(resource.resourceType) ? { id: resource.id } : resource
}

/**
 * Compares resources, in the form of a release, with those that it stored. A C-CDA entry's id changes
 * with its content, so one whose id is gone is compared with the next unknown one of its type.
 */
function compareAll(
  source: string,
  resources: Resource[],
  stored: Resource[],
  version: string,
): string[] {
  const unlessListed = (type: unknown, change: string): string[] =>
    ADDED_OR_DROPPED.includes(`${source.split(',')[0]}: ${type}`) ? [] : [`${type} ${change}`]
  const unknown = resources.filter(({ id }) => !stored.some((each) => each.id === id))
  const takeUnknown = (type: unknown): Resource | undefined => {
    const at = unknown.findIndex(({ resourceType }) => resourceType === type)
    return at < 0 ? undefined : unknown.splice(at, 1)[0]
  }
  const differences = stored.flatMap((expected) => {
    const { resourceType: type, id } = expected
    const found = resources.find((each) => each.id === id) ?? takeUnknown(type)
    if (found === undefined) return unlessListed(type, `${id} is no longer made`)
    const form = releasedForms(found).get(version)!
    return compare(type, hashedPart(form), hashedPart(expected)).map((each) => `${each} (in ${id})`)
  })
  return [
    ...differences,
    ...unknown.flatMap(({ resourceType }) => unlessListed(resourceType, 'is new')),
  ]
}

/** Passes if no source has a difference. Otherwise it names each element once, and says what to do. */
function expectNone(t: Test, differencesIn: (source: string) => string[]): void {
  const lines = [...FILLED_SOURCES.keys()].flatMap((source) =>
    differencesIn(source).map((difference) => ({ source, difference })),
  )
  const byElement = Map.groupBy(lines, ({ difference }) => difference.split(' ')[0])
  const differences = [...byElement.values()]
    .map(([{ source, difference }]) => `${source}: ${difference}`)
    .slice(0, SHOWN_MAX)
  t.ok(lines.length === 0, 'no element differs', { differences, advice: ADVICE })
}

for (const [version, commit] of Object.entries(COMMITS)) {
  const released = readReleased(commit)

  t.test(`the sources are those that release ${version} converted`, async (t) => {
    const changed = [...new Set([...today.keys(), ...Object.keys(released)])].filter(
      (name) => today.get(name)?.digest !== released[name]?.digest,
    )
    t.same(changed, [], 'change no source; for a new one, run generate-released-forms.ts')
  })

  t.test(`each resource reduces to what release ${version} stored`, async (t) => {
    expectNone(t, (source) =>
      hasNoReduction(source, version)
        ? []
        : compareAll(source, today.get(source)!.resources, released[source]!.resources, version),
    )
  })

  t.test(`the reductions leave what release ${version} stored as it is`, async (t) => {
    expectNone(t, (source) => {
      const { resources } = released[source]!
      return compareAll(source, resources, resources, version)
    })
  })
}
