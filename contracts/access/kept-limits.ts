/** Applies the limits of stopped sharings to a decision (contracts/consent/limits.ts). */
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import type { RuleUse, Ruling } from '../../primitives/calls/directives/directive-matcher.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { directives, type ListedDirective } from '../consent/directives.ts'
import { rulingsOnAnything } from '../consent/inherited.ts'
import { isBoundBy, isSharing, isSignedByPatient } from '../consent/limits.ts'
import { consents } from '../consent/tables.ts'
import type { ConsentJudge } from './verdict.ts'
import type { UseSources, Verdict } from './verdict.ts'

interface Stopped {
  readonly own: readonly ListedDirective[]
  /** Those of merged accounts, whose tags mean nothing here. */
  readonly inherited: readonly ListedDirective[]
  readonly use: RuleUse
}

/** A deny rule of a stopped sharing that applies. */
interface Limit {
  readonly sharing: ListedDirective
  readonly rule: number
}

const limitsIn = (sharings: readonly ListedDirective[], rulings: readonly Ruling[]): Limit[] =>
  rulings.flatMap((ruling, at) =>
    ruling.effect === 'deny' ? [{ sharing: sharings[at]!, rule: ruling.rule }] : [],
  )

/** The last one that was stopped, and one that the patient signed, bind all that the others bind. */
function strictestOf(limits: readonly Limit[]): Limit[] {
  if (limits.length === 0) return []
  // A refusal that was carried over binds everything.
  const refusal = limits.find(({ sharing }) => !isSharing(sharing.terms))
  if (refusal !== undefined) return [refusal, refusal]
  const last = limits.reduce((a, b) => (b.sharing.sinceHeight > a.sharing.sinceHeight ? b : a))
  return [last, [last, ...limits].find(({ sharing }) => isSignedByPatient(sharing)) ?? last]
}

/**
 * Where no limit applies, `judge` decides. Elsewhere only a consent that the limits do not bind can
 * open an entry. `judgeAmong` makes a judge of those consents.
 */
export function withKeptLimits(
  sources: UseSources,
  { own, inherited, use }: Stopped,
  judge: ConsentJudge,
  judgeAmong: (isUnbound: (id: Uint8Array) => boolean) => ConsentJudge,
): ConsentJudge {
  const { reader } = sources
  const matcher = directiveMatcher(
    own.map(({ terms }) => terms),
    use,
    sources,
  )
  const everywhere = strictestOf(limitsIn(inherited, rulingsOnAnything(inherited, use)))
  const judgePast = memoize((last: ListedDirective) =>
    memoize((other: ListedDirective) =>
      judgeAmong((id) => {
        const consent = reader.get(consents, id) ?? reader.get(directives, id)
        return !isBoundBy(last, consent) && !isBoundBy(other, consent)
      }),
    ),
  )
  const refusalBy = memoize(({ id, version }: ListedDirective) =>
    memoize((rule: number): Verdict => ({ cause: 'refusal', consent: { id, version, rule } })),
  )

  function decide(
    ask: (asked: ConsentJudge) => Verdict,
    perItem: readonly (readonly Ruling[])[],
  ): Verdict {
    const verdict = ask(judge)
    // In the other scopes the caller has a ground of its own, and must learn of every limit.
    const isClosed =
      use.scope === 'all' ? verdict.ground === undefined : verdict.cause === 'refusal'
    if (isClosed) return verdict
    const limits = perItem.flatMap((rulings) => limitsIn(own, rulings))
    const [last, other] = strictestOf([...everywhere, ...limits])
    if (last === undefined) return verdict
    const later = ask(judgePast(last.sharing)(other!.sharing))
    return later.ground === undefined ? refusalBy(last.sharing)(last.rule) : later
  }

  return {
    overall: decide(({ overall }) => overall, [matcher.overall]),
    on: (items) => decide((asked) => asked.on(items), items.map(matcher.rulingsOn)),
  }
}
