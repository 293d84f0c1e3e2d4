// What the tests of the table of authority share: which callers a row admits, and what is left of a
// caller whose authority has ended.
import { callersOf } from '../../primitives/authority/authority-callers.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'

/** These hold only at the caller's own institution. */
const LOCAL = new Set([
  ...Object.keys(ROLES),
  ...'institution auditor service localPatient localAccount localStaff'.split(' '),
])
const BY_ROLE = [...Object.keys(ROLES), 'anyClinician', 'anyResearcher', 'grantee', 'localStaff']
const BY_MEMBER = [...BY_ROLE, ...LOCAL, 'member', 'peer', 'governance', 'client']
const without = (words, lost) => words.filter((word) => !lost.includes(word))

/** Each returns the words that still describe the caller afterwards. */
export const ENDINGS = {
  suspended: ({ words }, row) =>
    row.includes('whileSuspended') && words.includes('anyPatient') ? words : [],
  'without a role': ({ words }) => without(words, BY_ROLE),
  'of a removed member': ({ words }) => (words.includes('member') ? [] : without(words, BY_MEMBER)),
}

export const hasRole = ({ words }) => words.some((word) => word in ROLES)

/**
 * The words of `row` that admit a caller. `at` lists the members that are "the institution" of the
 * request, and `peers` its other parties.
 */
export function groundsOf(row, { member, words }, { at = [1], peers = [] } = {}) {
  const fits = (word) => {
    if (word === 'anyone') return true
    if (word === 'peer') return words.includes('member') && peers.includes(member)
    if (word === 'auditor' && words.includes('privacy-officer')) return at.includes(member)
    return words.includes(word) && (!LOCAL.has(word) || at.includes(member))
  }
  return callersOf(row).filter(fits)
}
