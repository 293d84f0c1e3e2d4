// Fixes that `--without` takes out of the source as it is loaded. No production file knows of it.
//
// `check` is the check that must then fail. `seed` is where the test starts to search, and `keep`
// lists the steps of that seed to which the finding shrinks. If the generators change, the test
// searches again, and prints the seed and the steps to put here. A fix with `keep` replaces whole
// expressions, so that the test can switch it off while it runs.
import { FAIRNESS_FIXES } from './fairness-fixes.ts'
import { SUPPLY_FIXES } from './supply-fixes.ts'

export const FIXES = {
  ...SUPPLY_FIXES,
  ...FAIRNESS_FIXES,
  'cost-limit': {
    bug: 'Requests run past the cost limit, and dropped ones count for nothing.',
    check: 'work',
    seed: 214,
    edits: [
      {
        file: 'contracts/runtime/cost.ts',
        find: 'if (this.spent > this.limit) throw LIMIT_PASSED',
        put: '',
      },
      {
        file: 'contracts/runtime/execute.ts',
        find: 'this.work += Math.min(meter.total, room)',
        put: 'this.work += meter.isExceeded ? 0 : meter.total',
      },
      {
        file: 'primitives/calls/directives/directive-matcher.ts',
        find: 'meter!.protocol >= AUTHORITY_PROTOCOL',
        put: 'false',
      },
    ],
  },
  'order-counts': {
    bug: 'The count of units under a drug order overflows, and the call throws.',
    check: 'throws',
    // Without saved steps, every run of the test searches for this bug and shrinks it.
    seed: 6998,
    edits: [{ file: 'contracts/drugs/steps.ts', find: 'Math.min(units, UNITS_MAX)', put: 'units' }],
  },
  'stolen-key': {
    bug: "A thief's representative still reads after the stolen key has ended.",
    check: 'permit',
    seed: 730,
    keep: [21, 32, 37, 55, 63],
    edits: [
      {
        file: 'contracts/guardians/key-changes.ts',
        find: 'isRemoval ? family.representatives : []',
        put: 'family.representatives',
      },
    ],
  },
  'endless-veto': {
    bug: 'A locked account vetoes the recovery that overrules its veto.',
    check: 'authority',
    seed: 34,
    keep: [108],
    edits: [{ file: 'contracts/guardians/overrule.ts', find: 'spared === undefined', put: 'true' }],
  },
  'unlocked-overrule': {
    bug: 'A recovery that overrules a veto outlasts an unlock.',
    check: 'authority',
    seed: 6,
    keep: [162, 260, 322, 354],
    edits: [{ file: 'contracts/identity/version-6.ts', find: 'open === undefined', put: 'true' }],
  },
  'uncapped-consent': {
    bug: "A representative's consent opens records above the level of the appointment.",
    check: 'permit',
    seed: 562,
    keep: [53, 68, 111],
    edits: [
      { file: 'contracts/access/consent-judge.ts', find: 'permitCap(sources, each)', put: "'V'" },
    ],
  },
  'second-emergency': {
    bug: 'A second break-glass outlives the review that found the first unjustified.',
    check: 'permit',
    seed: 299,
    keep: [82, 84, 97, 100],
    edits: [
      {
        file: 'contracts/emergency/version-2.ts',
        find: "args.outcome !== 'unjustified'",
        put: 'true',
      },
    ],
  },
  'inherited-refusals': {
    bug: 'Merged accounts inherit no refusal.',
    check: 'permit',
    seed: 29,
    keep: [31, 43],
    edits: [
      {
        file: 'contracts/access/consent-judge.ts',
        find: 'merged ? inheritedRefusals(sources, use.subject) : []',
        put: '[]',
      },
    ],
  },
  'compacted-shares': {
    bug: 'A compacted pack keeps the shares of erased records.',
    check: 'shares',
    seed: 46,
    keep: [85, 96, 128],
    edits: [
      {
        file: 'contracts/charts/kept-packs.ts',
        find: 'kept.get(positions[i]!)!.includes(from[i]!)',
        put: 'true',
      },
    ],
  },
  'refused-successor': {
    bug: 'A successor reads back a chart whose patient has refused it.',
    check: 'permit',
    seed: 63,
    keep: [0, 30, 39, 50],
    edits: [
      {
        file: 'contracts/access/capacities.ts',
        find: 'formerKeepersOf(sources.reader, enroller)',
        put: '[]',
      },
    ],
  },
  'removed-member': {
    bug: "A removed member's read-back accounts keep reading.",
    check: 'permit',
    seed: 350,
    keep: [49, 90, 216, 219],
    edits: [
      {
        file: 'contracts/access/capacities.ts',
        find: 'takesPart(reader, member) && allowsReadBack(standing)',
        put: 'allowsReadBack(standing)',
      },
    ],
  },
}
