/** The kinds of caller that the rows of the table of authority name. */
import type { Role } from '../calls/attributes.ts'

/** A role's name, such as `clerk`, is a caller too: the institution's staff with that role now. */
export const CALLERS = {
  anyone: 'Needs no signature and no token.',
  bearer: 'The holder of the secret that the request carries.',
  account:
    'Any account but a coin account or an anonymous one. It gets only its own or public data.',
  anonymous: 'A one-time anonymous account.',
  coinAccount: 'A coin account, for its own coins.',
  anyPatient: 'Any patient, for her own account.',
  anyClinician: 'A licensed clinician of a present member, as far as the policy allows.',
  anyResearcher: 'A researcher of a present member, as far as the policy allows.',
  member: 'The operator key of any present member.',
  governance: 'A present member, with a signature of its governance key.',

  patient: 'The patient concerned.',
  representative: "The patient's representative, unless a refusal of hers names them.",
  anyRepresentative: "The patient's representative, even if a refusal of hers names them.",
  guardian: "The patient's guardian.",
  grantee: 'A reader whom both a consent and the policy permit now.',
  addressee: 'The account that the consent names, whatever the policy allows it.',
  author: 'The account or client that made the request, search or job concerned.',

  institution: 'The operator key of the institution concerned.',
  peer: 'The operator key of another member that is a party to the matter.',
  auditor: "The institution's auditor account, or a certified privacy officer.",
  service: "The institution's service account.",
  localPatient: "Any of the institution's patients, for her own account.",
  localAccount: "Any of the institution's accounts, for itself.",
  localStaff: "Any of the institution's staff with a role.",
  client: 'A registered system or a signed-in person, with the scope for the request.',

  whileSuspended: 'A patient whom the row admits may also do this while suspended.',
} as const

export type Caller = keyof typeof CALLERS | Role
/** The callers, and perhaps a note in parentheses. */
export type Row = readonly (Caller | `(${string})`)[]

/** The rows of one part of the table, by the name of the call. */
export type Rows = Readonly<Record<string, Row>>

export const callersOf = (row: Row): Caller[] =>
  row.filter((each): each is Caller => !each.startsWith('('))
